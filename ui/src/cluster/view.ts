/** The nodes and the blocks. */
import { ask, values } from "../lib/api";
import { h, put } from "../lib/dom";
import { bytes, clock, many } from "../lib/format";
import { type Block, blockRows, blockTotals, drawBlocks, type Lane, share } from "./blocks";
import { Outages } from "./outages";
import { drawPairs, pairs } from "./pairs";
import { PlacementView } from "./placement";
import {
  type Cluster,
  FEW_NODES,
  leaderless,
  leaders,
  type Member,
  type Settings,
  type Status,
  settings,
  shardList,
} from "./state";

const MEASURED = ["raft_tsdb_disk_free_bytes", "raft_tsdb_disk_size_bytes"];

/** A listing that costs many requests is repeated only after this long for each of them. */
const REQUEST_PAUSE_MS = 1000;

type Measures = Record<string, number>;

export class ClusterView {
  readonly element: HTMLElement;
  private readonly nodes = h("div", { class: "nodes" });
  private readonly pairs = h("section", { class: "pairs", hidden: true });
  private readonly blocks = h("div", { class: "blocks" }, "Loading…");
  private readonly since = h("p", { class: "bad", hidden: true });
  private readonly statuses = new Map<string, Status>();
  private measures = new Map<string, Measures>();
  private state: Cluster | null = null;
  private readonly outages = new Outages();
  private readonly blockTable = h("div", { class: "scrolled" });
  private settings: Settings | null = null;
  private lanes: Lane[] = [];
  private readonly unlisted = h("p", { class: "bad" });
  private readonly placement = new PlacementView((name) => this.select(name));
  private selected = "";
  private pairsDueAt = 0;
  private blocksDueAt = 0;

  constructor() {
    this.element = h(
      "div",
      {},
      this.since,
      this.placement.element,
      h("h2", {}, "Nodes"),
      this.nodes,
      this.pairs,
      h("h2", {}, "Blocks"),
      this.unlisted,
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
    this.placement.element.classList.toggle("old", state === null);
    this.since.hidden = state !== null;
    this.since.textContent =
      answeredAt > 0 ? `This node does not answer. Showing the state at ${clock(answeredAt)}.` : "This node does not answer.";
    if (!state) return;
    this.state = state;
    this.outages.observe(state.members, answeredAt);
    this.draw();
    if (!this.element.isConnected) return;
    this.placement.show(state.placement);
    this.details(state);
  }

  private select(name: string): void {
    this.selected = name;
    this.draw();
    this.nodes.querySelector(`[data-node="${CSS.escape(name)}"]`)?.scrollIntoView({ block: "nearest" });
    if (this.state) this.details(this.state);
  }

  /** The members that get a card. */
  private detailed({ members, status, placement }: Cluster): Member[] {
    if (!placement || members.length <= FEW_NODES) return members;
    return members.filter(({ name, lag }) => lag === null || name === status.node || name === this.selected);
  }

  /** What each node tells of itself, as soon as it does. */
  private details(state: Cluster): void {
    for (const member of this.detailed(state)) {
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
    if (Date.now() < this.pairsDueAt) return;
    if (state.members.length > FEW_NODES) this.pairsDueAt = Date.now() + state.members.length * REQUEST_PAUSE_MS;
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
    if (Date.now() < this.blocksDueAt) return;
    try {
      const { shards } = await ask<Status>("cluster/status");
      this.settings = await settings();
      const owners = shards.flatMap(({ piece }, shard) => (piece === null ? [] : [shard]));
      const lanes: Lane[] = [];
      const failed: number[] = [];
      let reason = "";
      this.blocksDueAt = Date.now() + owners.length * REQUEST_PAUSE_MS;
      // One at a time: the browser has few connections, and the summary must not queue behind these.
      for (const shard of owners) {
        try {
          lanes.push({ shard, blocks: (await ask<{ blocks: Block[] }>("cluster/blocks", { shard })).blocks.map(share) });
        } catch (failure) {
          failed.push(shard);
          reason = (failure as Error).message;
        }
      }
      put(this.unlisted, failed.length > 0 && `Failed to list the blocks of ${shardList(failed)}: ${reason}`);
      if (lanes.length > 0) this.lanes = lanes;
      else if (this.lanes.length === 0) put(this.blocks);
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
    const members = this.detailed(state);
    put(
      this.nodes,
      ...members.map((member) => {
        const status = member.name === state.status.node ? state.status : this.statuses.get(member.name);
        return card(
          member,
          member.lag === null ? undefined : status,
          state,
          this.measures.get(member.http) ?? {},
          this.outages.describe(member.name, Date.now() / 1000),
        );
      }),
      members.length < state.members.length && h("p", { class: "quiet" }, "Select a node in the grid to see its details."),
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

function card(member: Member, status: Status | undefined, state: Cluster, measures: Measures, lastSeen: string): HTMLElement {
  const led = leaders(state).flatMap(({ leader, shard }) => (leader === member.name ? [shard] : []));
  const isSilent = member.lag === null;
  const facts: [string, ...(Node | string)[]][] = [["Address", member.http]];
  if (member.lag !== null) facts.push(["Behind", many(member.lag, "entry", "entries")]);
  else facts.push(["Last seen", lastSeen]);
  if (status && !status.ready) facts.push(["Not ready", status.reason]);
  if (status?.headBytes !== undefined && status.headBytesMax) {
    const used = meter(
      status.headBytes / status.headBytesMax,
      `${bytes(status.headBytes)} of ${bytes(status.headBytesMax)} used`,
    );
    facts.push([
      "Head",
      used,
      ` ${many(status.series ?? 0, "series", "series")}, `,
      h("span", { class: "unbroken" }, bytes(status.headBytes)),
    ]);
  }
  if (status?.headFilledBy) facts.push(["Filled by", status.headFilledBy]);
  const { raft_tsdb_disk_free_bytes: free, raft_tsdb_disk_size_bytes: size } = measures;
  if (!isSilent && size > 0)
    facts.push([
      "Disk",
      meter(1 - free / size, `${bytes(size - free)} of ${bytes(size)} used`),
      " ",
      h("span", { class: "unbroken" }, `${bytes(free)} free`),
    ]);
  if (status?.disk && status.disk !== "room") facts.push(["Disk", bad(status.disk)]);
  if (status?.clock === "unfit" || status?.clock === "disputed")
    facts.push(["Clock", bad(`${status.clock}, ${status.clockOffsetMs ?? "?"} ms off`)]);
  if (status?.cpu === "starved") facts.push(["CPU", bad("overloaded")]);
  if (status?.version) facts.push(["Version", status.version]);
  return h(
    "article",
    { class: `node${led.length > 0 ? " leads" : ""}${isSilent ? " silent" : ""}`, "data-node": member.name },
    h(
      "h3",
      {},
      member.name,
      h("span", {}, ` ${role(member, led, state)}${member.name === state.status.node ? " · this node" : ""}`),
    ),
    h("dl", {}, ...facts.flatMap(([name, ...what]) => [h("dt", {}, name), h("dd", {}, ...what)])),
    isSilent && advice(member, state),
  );
}

/** Then only some nodes have each shard, and nodes that never vote in shard 0 are full members. */
const hasFixedCopies = ({ placement }: Cluster) => placement !== null && placement.replicas !== "all";

function role(member: Member, led: number[], state: Cluster): string {
  const shards = leaders(state);
  if (member.lag === null) return "does not answer";
  if (led.length > 0) return shards.length === 1 ? "leads" : `leads ${shardList(led)}`;
  if (member.role === "listener" && !hasFixedCopies(state)) return "is being added";
  if (state.placement?.nodes.find(({ name }) => name === member.name)?.shards.length === 0) return "has no shards";
  return shards.some(({ leader }) => leader) ? "follows" : "has no leader";
}

function advice({ name }: Member, state: Cluster): HTMLElement {
  const [voters, help] = hasFixedCopies(state)
    ? ["each shard's copies", "docs/scaling.md"]
    : ["the nodes", "raft-tsdb recover --help"];
  const next =
    leaderless(state).length === 0
      ? ["If its data is lost, start it with an empty data directory and run ", h("code", {}, `raft-tsdb replace-node ${name}`)]
      : [`Writes need a majority of ${voters}. If the majority is lost for good, see `, h("code", {}, help)];
  return h("p", { class: "advice" }, "Check its log and network, and restart it: it catches up by itself. ", ...next);
}

const bad = (text: string) => h("span", { class: "bad" }, text);

const meter = (share: number, title: string) => h("meter", { value: share, high: 0.85, title });
