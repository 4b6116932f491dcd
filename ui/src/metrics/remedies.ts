import { h } from "../lib/dom";

/** A sender chooses a metric's name, so it must not end the quotes of a command that gets pasted. */
const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** The commands that stop and delete a metric. */
export function remedies(name: string): HTMLElement {
  const regex = JSON.stringify(name.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  const rule = `- {source_labels: [__name__], regex: ${regex}, action: drop}`;
  return h(
    "details",
    { class: "remedies" },
    h("summary", {}, "Stop or delete it"),
    h("p", {}, "Drop it on arrival. This replaces the setting, so add the rules that it has now:"),
    h("pre", {}, `raft-tsdb settings ${quoted(`receive_relabel_configs=${rule}`)}`),
    h("p", {}, "Then delete what is stored. The command shows it, and asks:"),
    h("pre", {}, `raft-tsdb delete ${quoted(`{__name__=${JSON.stringify(name)}}`)}`),
  );
}
