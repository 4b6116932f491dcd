import { askChoice } from "../chooser";
import { values } from "../lib/api";
import { h, put } from "../lib/dom";
import { many } from "../lib/format";
import { seriesText } from "../lib/labels";
import { tenant } from "../lib/tenant";

/** A sender chooses a metric's name, so it must not end the quotes of a command that gets pasted. */
const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

const literal = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");

/** The relabeling rule and the selector for a metric. In a cluster with tenants, both reach only the owner's series. */
export function reach(name: string, label: string, owner: string): { rule: string; selector: string } {
  const sources = label ? `${JSON.stringify(label)}, __name__` : "__name__";
  const regex = JSON.stringify(literal(label ? `${owner};${name}` : name));
  const ofOwner = label && `, ${seriesText({ [label]: owner }).slice(1, -1)}`;
  return {
    rule: `- {source_labels: [${sources}], regex: ${regex}, action: drop}`,
    selector: `{__name__=${JSON.stringify(name)}${ofOwner}}`,
  };
}

function commands(name: string, label: string, owner: string): HTMLElement[] {
  const { rule, selector } = reach(name, label, owner);
  return [
    h("p", {}, "Drop it on arrival. This replaces the setting, so add the rules that it has now:"),
    h("pre", {}, `raft-tsdb settings ${quoted(`receive_relabel_configs=${rule}`)}`),
    h("p", {}, "Then delete what is stored. The command shows it, and asks:"),
    h("pre", {}, `raft-tsdb delete ${quoted(selector)}`),
  ];
}

/** Many teams have a metric of the same name, and it explodes for one: the largest is offered first. */
async function ofOneOwner(name: string, label: string): Promise<HTMLElement[]> {
  const query = `sort_desc(count by (${JSON.stringify(label)}) (${reach(name, "", "").selector}))`;
  const owners = await values(query, { consistency: "stale" }).catch(() => []);
  if (owners.length === 0)
    return [h("p", {}, "First choose the tenant at the top of the page, so that the others keep this metric.")];
  const shown = h("div");
  const show = () => put(shown, ...commands(name, label, select.value));
  const select = h(
    "select",
    { onchange: show },
    ...owners.map(({ metric, value }) =>
      h("option", { value: metric[label] ?? "" }, `${metric[label] ?? "no tenant"} (${many(value, "series", "series")})`),
    ),
  );
  show();
  return [h("p", {}, h("label", {}, "Only for ", select)), shown];
}

/** The commands that stop and delete a metric. */
export function remedies(name: string): HTMLElement {
  const body = h("div");
  const fill = async (): Promise<void> => {
    const label = (await askChoice())?.label;
    if (label === undefined)
      put(body, h("p", { class: "bad" }, "This node can't tell whether the cluster has tenants. Load the page again."));
    else if (label && !tenant) put(body, ...(await ofOneOwner(name, label)));
    else put(body, ...commands(name, label, tenant));
  };
  const details = h("details", { class: "remedies" }, h("summary", {}, "Stop or delete it"), body);
  details.addEventListener("toggle", fill, { once: true });
  return details;
}
