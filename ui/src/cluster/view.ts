/** The nodes and the blocks. */
import { ask, askData, values } from "../lib/api";
import { h, put } from "../lib/dom";
import { bytes, clock, many, time } from "../lib/format";
import { type Block, drawBlocks } from "./blocks";
import { drawPairs, pairs } from "./pairs";
import { type Cluster, leaders, type Member, type Status } from "./state";

const MEASURED = ["raft_tsdb_disk_free_bytes", "raft_tsdb_disk_size_bytes"];

type Measures = Record<string, number>;

export class ClusterView {
  readonly element: HTMLElement;
  private readonly nodes = h("div", { class: "nodes" });
  private readonly pairs = h("section", { class: "pairs", hidden: true });
  private readonly blocks = h("div", { class: "blocks" });
  private readonly since = h("p", { class: "bad", hidden: true });
  private readonly statuses = new Map<string, Status>();
  private measures = new Map<string, Measures>();
  private state: Cluster | null = null;
  private lanes: Block[][] = [];

  constructor() {
    this.element = h("div", {}, this.since, h("h2", {}, "Nodes"), this.nodes, this.pairs, h("h2", {}, "Blocks"), this.blocks);
    new ResizeObserver(() => this.redraw()).observe(this.blocks);
  }

  /** A new state, or that there is none since a time. */
  show(state: Cluster | null, answeredAt: number): void {
    this.nodes.classList.toggle("old", state === null);
    if (state === null) this.pairs.classList.add("old");
    this.blocks.classList.toggle("old", state === null);
    this.since.hidden = state !== null;
    this.since.textContent =
      answeredAt > 0 ? `This node does not answer. Below is how it was at ${clock(answeredAt)}.` : "This node does not answer.";
    if (!state) return;
    this.state = state;
    this.draw();
    if (this.element.isConnected) this.details(state);
  }

  /** What each node tells of itself, as soon as it does. */
  private details(state: Cluster): void {
    for (const { name, lag } of state.members) {
      if (lag === null || name === state.status.node) continue;
      ask<Status>(`cluster/members/${encodeURIComponent(name)}/status`).then(
        (status) => {
          this.statuses.set(name, status);
          this.draw();
        },
        () => this.statuses.delete(name),
      );
    }
    measured().then(
      (found) => {
        this.measures = found;
        this.draw();
      },
      () => this.measures.clear(),
    );
    pairs().then(
      (found) => {
        this.pairs.hidden = found.length === 0;
        this.pairs.classList.remove("old");
        put(this.pairs, h("h2", {}, "HA pairs"), h("div", { class: "scrolled" }, drawPairs(found)));
      },
      () => this.pairs.classList.add("old"),
    );
  }

  async showBlocks(): Promise<void> {
    try {
      const { shards } = await ask<Status>("cluster/status");
      this.lanes = await Promise.all(
        shards.map(async (_, shard) => (await ask<{ blocks: Block[] }>("cluster/blocks", { shard })).blocks),
      );
      this.redraw();
    } catch (failure) {
      if (this.lanes.length === 0) put(this.blocks, (failure as Error).message);
    }
  }

  redraw(): void {
    if (this.lanes.length > 0 && this.blocks.clientWidth > 0) put(this.blocks, drawBlocks(this.lanes, this.blocks.clientWidth));
  }

  private draw(): void {
    const { state } = this;
    if (!state) return;
    const leading = leaders(state);
    put(
      this.nodes,
      ...state.members.map((member) => {
        const status = member.name === state.status.node ? state.status : this.statuses.get(member.name);
        return card(
          member,
          member.lag === null ? undefined : status,
          leading,
          this.measures.get(member.http) ?? {},
          state.status.node,
        );
      }),
    );
  }
}

/** What the nodes have written of themselves, by their address. */
async function measured(): Promise<Map<string, Measures>> {
  const found = new Map<string, Measures>();
  for (const { metric, value } of await values(
    `sum by (__name__, instance) ({__name__=~"${MEASURED.join("|")}", job="raft-tsdb"})`,
  )) {
    found.set(metric.instance, { ...found.get(metric.instance), [metric.__name__]: value });
  }
  return found;
}

function card(
  member: Member,
  status: Status | undefined,
  leading: (string | undefined)[],
  measures: Measures,
  own: string,
): HTMLElement {
  const led = leading.flatMap((leader, shard) => (leader === member.name ? [shard] : []));
  const isSilent = member.lag === null;
  const leads = leading.length === 1 ? "leads" : `leads shard ${led.join(", ")}`;
  const role = isSilent
    ? "does not answer"
    : led.length > 0
      ? leads
      : member.role === "voter"
        ? leading.some(Boolean)
          ? "follows"
          : "knows no leader"
        : "is being added";
  const facts: [string, ...(Node | string)[]][] = [["Address", member.http]];
  if (member.lag !== null) facts.push(["Behind", many(member.lag, "entry", "entries")]);
  if (status && !status.ready) facts.push(["Not ready", status.reason]);
  if (status?.headBytes !== undefined && status.headBytesMax) {
    const share = meter(
      status.headBytes / status.headBytesMax,
      `${bytes(status.headBytes)} of ${bytes(status.headBytesMax)} taken`,
    );
    facts.push(["Head", share, ` ${many(status.series ?? 0, "series", "series")}, ${bytes(status.headBytes)}`]);
  }
  if (status?.headFilledBy) facts.push(["Filled by", status.headFilledBy]);
  const { raft_tsdb_disk_free_bytes: free, raft_tsdb_disk_size_bytes: size } = measures;
  if (!isSilent && size > 0)
    facts.push(["Disk", meter(1 - free / size, `${bytes(size - free)} of ${bytes(size)} taken`), ` ${bytes(free)} free`]);
  if (status?.disk && status.disk !== "room") facts.push(["Disk", bad(status.disk)]);
  if (status?.clock === "unfit" || status?.clock === "disputed")
    facts.push(["Clock", bad(`${status.clock}, ${status.clockOffsetMs ?? "?"} ms off`)]);
  if (status?.cpu === "starved") facts.push(["Processor", bad("starved: threads wait for it")]);
  if (status?.version) facts.push(["Version", status.version]);
  return h(
    "article",
    { class: `node${led.length > 0 ? " leads" : ""}${isSilent ? " silent" : ""}` },
    h("h3", {}, member.name, h("span", {}, ` ${role}${member.name === own ? " · this node" : ""}`)),
    h("dl", {}, ...facts.flatMap(([name, ...what]) => [h("dt", {}, name), h("dd", {}, ...what)])),
  );
}

/** Configuration, flags and what runs, of this node. */
export async function configuration(): Promise<HTMLElement> {
  const [{ yaml }, flags, runtime, build] = await Promise.all([
    askData<{ yaml: string }>("status/config"),
    askData<Record<string, string>>("status/flags"),
    askData<Record<string, string | number>>("status/runtimeinfo"),
    askData<Record<string, string>>("status/buildinfo"),
  ]);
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
    ["API of Prometheus", build.version],
    ["Runs since", time(Date.parse(String(runtime.startTime)) / 1000)],
    ["Host", runtime.hostname],
    ["Directory", runtime.CWD],
    ["Processors", runtime.GOMAXPROCS],
    ["Threads", runtime.goroutineCount],
    ["Heap, at most", bytes(Number(runtime.GOMEMLIMIT))],
    ["Damaged blocks since then", runtime.corruptionCount],
  ]);
  return h(
    "div",
    { class: "configuration" },
    h("section", {}, h("h2", {}, "Configuration in force"), h("pre", { tabindex: 0 }, yaml)),
    h("div", {}, own, facts("Flags", Object.entries(flags))),
  );
}

const bad = (text: string) => h("span", { class: "bad" }, text);

const meter = (share: number, title: string) => h("meter", { value: share, high: 0.85, title });
