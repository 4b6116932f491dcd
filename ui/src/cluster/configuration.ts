import { askData } from "../lib/api";
import { h, update } from "../lib/dom";
import { bytes, time } from "../lib/format";
import { Latest } from "../lib/latest";
import { settings } from "./state";

const asked = () =>
  Promise.all([
    askData<{ yaml: string }>("status/config"),
    askData<Record<string, string>>("status/flags"),
    askData<Record<string, string | number>>("status/runtimeinfo"),
    askData<Record<string, string>>("status/buildinfo"),
    settings(),
  ]);

/** The cluster's settings, and this node's configuration, flags and runtime. */
export class ConfigurationView {
  readonly element = h("div");
  private readonly latest = new Latest(asked, () => this.redraw());

  open(): Promise<void> {
    this.redraw();
    return this.latest.load();
  }

  /** Little of it ever changes, so it is asked for again only until the node can tell all of it. */
  async refresh(): Promise<void> {
    if (this.latest.failure || this.latest.value?.includes(null)) await this.latest.refresh();
  }

  redraw(): void {
    update(this.element, ...this.latest.drawn((found) => [draw(found)]));
  }
}

function draw([{ yaml }, flags, runtime, build, shared]: Awaited<ReturnType<typeof asked>>): HTMLElement {
  const facts = (title: string, all: [string, string | number][]) =>
    h(
      "section",
      {},
      h("h2", {}, title),
      h(
        "table",
        {},
        h("tbody", {}, ...all.map(([name, value]) => h("tr", {}, h("th", { scope: "row" }, name), h("td", {}, value)))),
      ),
    );
  const own = facts("This node", [
    ["Version", build.raftTsdbVersion],
    ["Prometheus API", build.version],
    ["Started", time(Date.parse(String(runtime.startTime)) / 1000)],
    ["Host", runtime.hostname],
    ["Working directory", runtime.CWD],
    ["Processors", runtime.GOMAXPROCS],
    ["Threads", runtime.goroutineCount],
    ["Maximum heap", bytes(Number(runtime.GOMEMLIMIT))],
    ["Damaged blocks since start", runtime.corruptionCount],
  ]);
  const cluster =
    shared &&
    facts(
      "Cluster settings",
      Object.entries(shared).map(([name, value]) => [name, value || "not set"]),
    );
  cluster?.append(h("p", { class: "quiet" }, "Change them with ", h("code", {}, "raft-tsdb settings NAME=VALUE")));
  // The YAML ends with some of the settings that the table already shows.
  const local = shared ? yaml.split(/^cluster-settings:$/m)[0] : yaml;
  return h(
    "div",
    { class: "configuration" },
    h("div", {}, cluster, own),
    h(
      "div",
      {},
      h(
        "section",
        {},
        h("h2", {}, "Node configuration"),
        h("p", { class: "quiet" }, "null means unused, or chosen automatically."),
        h("pre", {}, local),
      ),
      facts("Flags", Object.entries(flags)),
    ),
  );
}
