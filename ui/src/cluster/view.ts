/** The nodes and the blocks. */
import { ask, values } from "../lib/api";
import { type Child, h, scrolled, update } from "../lib/dom";
import type { Latest } from "../lib/latest";
import { refresh } from "../lib/steady";
import { type Block, blockRows, blockTotals, drawBlocks, type Lane, share } from "./blocks";
import { card, type Measures } from "./card";
import { Outages } from "./outages";
import { drawPairs, type Pair, pairs } from "./pairs";
import { drawPlacement } from "./placement";
import { type Cluster, FEW_NODES, type Member, type Settings, type Status, settings, shardList } from "./state";

const MEASURED = ["raft_tsdb_disk_free_bytes", "raft_tsdb_disk_size_bytes"];

/** A listing that costs many requests is repeated only after this long for each of them. */
const REQUEST_PAUSE_MS = 1000;

export class ClusterView {
  readonly element = h("div", { class: "cluster" });
  private readonly statuses = new Map<string, Status>();
  private measures = new Map<string, Measures>();
  private readonly outages = new Outages();
  private pairs: Pair[] = [];
  private arePairsOld = false;
  private settings: Settings | null = null;
  private lanes: Lane[] = [];
  private unlisted = "";
  private selected = "";
  private pairsDueAt = 0;
  private blocksDueAt = 0;

  /** The header keeps the state current, and calls `changed`. */
  constructor(private readonly state: Latest<Cluster>) {
    addEventListener("resize", () => this.redraw());
  }

  async open(): Promise<void> {
    this.redraw();
    await this.state.load();
    this.showBlocks();
  }

  changed(): void {
    const { value, failure, answeredAt } = this.state;
    if (value && !failure) {
      this.outages.observe(value.members, answeredAt);
      if (this.element.isConnected) this.details(value);
    }
    if (this.element.isConnected && this.lanes.length === 0) this.showBlocks();
    this.redraw();
  }

  redraw(paint = refresh): void {
    if (this.element.isConnected) paint(this.element, ...this.state.drawn((state) => this.draw(state)));
  }

  private select(name: string): void {
    this.selected = name;
    this.redraw(update);
    this.element.querySelector(`.node[data-key="${CSS.escape(name)}"]`)?.scrollIntoView({ block: "nearest" });
    this.details(this.state.value!);
  }

  /** The members that get a card. */
  private detailed({ members, status, placement }: Cluster): Member[] {
    if (!placement || members.length <= FEW_NODES) return members;
    return members.filter(({ name, lag }) => lag === null || name === status.node || name === this.selected);
  }

  /** What each node tells of itself, as soon as it does. */
  private details(state: Cluster): void {
    const redraw = () => this.redraw();
    for (const member of this.detailed(state)) {
      const { name, lag } = member;
      if (lag === null) this.outages.lookUp(member).then(redraw);
      if (lag === null || name === state.status.node) continue;
      ask<Status>(`cluster/members/${encodeURIComponent(name)}/status`)
        .then(
          (status) => this.statuses.set(name, status),
          () => this.statuses.delete(name),
        )
        .then(redraw);
    }
    measured().then(
      (found) => {
        this.measures = found;
        redraw();
      },
      () => this.measures.clear(),
    );
    if (Date.now() < this.pairsDueAt) return;
    if (state.members.length > FEW_NODES) this.pairsDueAt = Date.now() + state.members.length * REQUEST_PAUSE_MS;
    pairs()
      .catch(() => null)
      .then((found) => {
        this.pairs = found ?? this.pairs;
        this.arePairsOld = found === null;
        redraw();
      });
  }

  async showBlocks(): Promise<void> {
    const { value, failure } = this.state;
    if (!value || failure || Date.now() < this.blocksDueAt) return;
    const owners = value.status.shards.flatMap(({ piece }, shard) => (piece === null ? [] : [shard]));
    const lanes: Lane[] = [];
    const failed: number[] = [];
    let reason = "";
    this.blocksDueAt = Date.now() + owners.length * REQUEST_PAUSE_MS;
    this.settings = await settings();
    // One at a time: the browser has few connections, and the summary must not queue behind these.
    for (const shard of owners) {
      try {
        lanes.push({ shard, blocks: (await ask<{ blocks: Block[] }>("cluster/blocks", { shard })).blocks.map(share) });
      } catch (failure) {
        failed.push(shard);
        reason = (failure as Error).message;
      }
    }
    this.unlisted = failed.length > 0 ? `Failed to list the blocks of ${shardList(failed)}: ${reason}` : "";
    if (lanes.length > 0) this.lanes = lanes;
    this.redraw();
  }

  private draw(state: Cluster): Child[] {
    const members = this.detailed(state);
    const cardOf = (member: Member) => {
      const status = member.name === state.status.node ? state.status : this.statuses.get(member.name);
      const lastSeen = this.outages.describe(member.name, Date.now() / 1000);
      return card(member, member.lag === null ? undefined : status, state, this.measures.get(member.http) ?? {}, lastSeen);
    };
    return [
      state.placement && drawPlacement(state.placement, (name) => this.select(name)),
      h("h2", {}, "Nodes"),
      h(
        "div",
        { class: "nodes" },
        ...members.map(cardOf),
        members.length < state.members.length && h("p", { class: "quiet" }, "Select a node in the grid to see its details."),
      ),
      this.pairs.length > 0 &&
        h(
          "section",
          { class: this.arePairsOld ? "pairs outdated" : "pairs" },
          h("h2", {}, "HA pairs"),
          scrolled("HA pairs", drawPairs(this.pairs)),
        ),
      h("h2", {}, "Blocks"),
      h("div", { class: "blocks" }, ...this.blocks()),
    ];
  }

  private blocks(): Child[] {
    const { lanes, unlisted } = this;
    const failure = unlisted !== "" && h("p", { class: "bad" }, unlisted);
    if (lanes.length === 0) return [failure || "Loading…"];
    const rows = blockRows(lanes);
    return [
      failure,
      blockTotals(lanes, this.settings),
      drawBlocks(lanes, this.element.clientWidth),
      rows && scrolled("Blocks", rows),
    ];
  }
}

/** What the nodes have written of themselves, by their address. A stale read needs no majority. */
async function measured(): Promise<Map<string, Measures>> {
  const found = new Map<string, Measures>();
  const query = `sum by (__name__, instance) ({__name__=~"${MEASURED.join("|")}", job="raft-tsdb"})`;
  for (const { metric, value } of await values(query, { consistency: "stale" })) {
    found.set(metric.instance, { ...found.get(metric.instance), [metric.__name__]: value });
  }
  return found;
}
