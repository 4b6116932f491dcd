/** The nodes and the blocks. */
import { ask, values } from "../lib/api";
import { h, put } from "../lib/dom";
import { bytes, clock, many } from "../lib/format";
import { type Block, blockRows, blockTotals, drawBlocks } from "./blocks";
import { Outages } from "./outages";
import { drawPairs, pairs } from "./pairs";
import { type Cluster, leaders, type Member, type Settings, type Status, settings } from "./state";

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
  private readonly outages = new Outages();
  private readonly blockTable = h("div", { class: "scrolled" });
  private settings: Settings | null = null;
  private lanes: Block[][] = [];

  constructor() {
    this.element = h(
      "div",
      {},
      this.since,
      h("h2", {}, "Nodes"),
      this.nodes,
      this.pairs,
      h("h2", {}, "Blocks"),
      this.blocks,
      this.blockTable,
    );
    new ResizeObserver(() => this.redraw()).observe(this.blocks);
  }

  /** A new state, or that there is none since a time. */
  show(state: Cluster | null, answeredAt: number): void {
    this.nodes.classList.toggle("old", state === null);
    if (state === null) this.pairs.classList.add("old");
    this.blocks.classList.toggle("old", state === null);
    this.blockTable.classList.toggle("old", state === null);
    this.since.hidden = state !== null;
    this.since.textContent =
      answeredAt > 0 ? `This node does not answer. Showing the state at ${clock(answeredAt)}.` : "This node does not answer.";
    if (!state) return;
    this.state = state;
    this.outages.observe(state.members, answeredAt);
    this.draw();
    if (this.element.isConnected) this.details(state);
  }

  /** What each node tells of itself, as soon as it does. */
  private details(state: Cluster): void {
    for (const member of state.members) {
      const { name, lag } = member;
      if (lag === null) this.outages.lookUp(member).then(() => this.draw());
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
      this.settings = await settings();
      this.lanes = await Promise.all(
        shards.map(async (_, shard) => (await ask<{ blocks: Block[] }>("cluster/blocks", { shard })).blocks),
      );
      this.redraw();
    } catch (failure) {
      if (this.lanes.length === 0) put(this.blocks, (failure as Error).message);
    }
  }

  redraw(): void {
    if (this.lanes.length === 0 || this.blocks.clientWidth === 0) return;
    put(this.blocks, blockTotals(this.lanes, this.settings), drawBlocks(this.lanes, this.blocks.clientWidth));
    put(this.blockTable, blockRows(this.lanes));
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
          this.outages.describe(member.name, Date.now() / 1000),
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
  lastSeen: string,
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
          : "has no leader"
        : "is being added";
  const facts: [string, ...(Node | string)[]][] = [["Address", member.http]];
  if (member.lag !== null) facts.push(["Behind", many(member.lag, "entry", "entries")]);
  else facts.push(["Last seen", lastSeen]);
  if (status && !status.ready) facts.push(["Not ready", status.reason]);
  if (status?.headBytes !== undefined && status.headBytesMax) {
    const share = meter(
      status.headBytes / status.headBytesMax,
      `${bytes(status.headBytes)} of ${bytes(status.headBytesMax)} used`,
    );
    facts.push(["Head", share, ` ${many(status.series ?? 0, "series", "series")}, ${bytes(status.headBytes)}`]);
  }
  if (status?.headFilledBy) facts.push(["Filled by", status.headFilledBy]);
  const { raft_tsdb_disk_free_bytes: free, raft_tsdb_disk_size_bytes: size } = measures;
  if (!isSilent && size > 0)
    facts.push(["Disk", meter(1 - free / size, `${bytes(size - free)} of ${bytes(size)} used`), ` ${bytes(free)} free`]);
  if (status?.disk && status.disk !== "room") facts.push(["Disk", bad(status.disk)]);
  if (status?.clock === "unfit" || status?.clock === "disputed")
    facts.push(["Clock", bad(`${status.clock}, ${status.clockOffsetMs ?? "?"} ms off`)]);
  if (status?.cpu === "starved") facts.push(["CPU", bad("overloaded")]);
  if (status?.version) facts.push(["Version", status.version]);
  return h(
    "article",
    { class: `node${led.length > 0 ? " leads" : ""}${isSilent ? " silent" : ""}` },
    h("h3", {}, member.name, h("span", {}, ` ${role}${member.name === own ? " · this node" : ""}`)),
    h("dl", {}, ...facts.flatMap(([name, ...what]) => [h("dt", {}, name), h("dd", {}, ...what)])),
    isSilent && advice(member, leading),
  );
}

function advice({ name }: Member, leading: (string | undefined)[]): HTMLElement {
  const next = leading.every(Boolean)
    ? ["If its data is lost, start it with an empty data directory and run ", h("code", {}, `raft-tsdb replace-node ${name}`)]
    : ["Writes need a majority of the nodes. If the majority is lost for good, see ", h("code", {}, "raft-tsdb recover --help")];
  return h("p", { class: "advice" }, "Check its log and network, and restart it: it catches up by itself. ", ...next);
}

const bad = (text: string) => h("span", { class: "bad" }, text);

const meter = (share: number, title: string) => h("meter", { value: share, high: 0.85, title });
