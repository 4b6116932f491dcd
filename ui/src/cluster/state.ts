/** How the cluster stands, asked again and again. */
import { ask } from "../lib/api";
import { many } from "../lib/format";
import { rememberNodes } from "../lib/nodes";

export interface Member {
  name: string;
  http: string;
  role: "voter" | "listener";
  lag: number | null;
}

export interface Status {
  node: string;
  version: string;
  ready: boolean;
  reason: string;
  series?: number;
  blocks?: number;
  headBytes?: number;
  headBytesMax?: number;
  head?: string;
  headFilledBy?: string;
  disk?: string;
  clock?: string;
  clockOffsetMs?: number | null;
  cpu?: string;
  leader: { name: string } | null;
  /** By shard number. A retired shard has no piece, and only local replicas know their leader. */
  shards: { leader: { name: string } | null; piece: string | null }[];
  members: { name: string; http: string }[];
  /** Only with TLS. */
  security?: object;
  scaledOut?: boolean;
}

export interface PlacedNode extends Omit<Member, "lag"> {
  zone: string;
  up: boolean;
  draining: boolean;
  shards: number[];
  lag?: number;
  series?: number;
  blockBytes?: number;
}

export interface Replica {
  node: string;
  state:
    | "leader"
    | "follower"
    | "listener"
    | "unhealthy"
    | "waiting"
    | "copying"
    | "joining"
    | "splitting"
    | "starting"
    | "removed"
    | "lost"
    | "down";
  leaving: boolean;
  problem: string;
}

export interface Shard {
  shard: number;
  piece: number;
  of: number;
  series: number;
  blockBytes: number;
  leader: string | null;
  paused: boolean;
  copies: number;
  wantedCopies: number;
  whyMissing: string;
  replicas: Replica[];
}

export interface Move {
  shard: number;
  from: string[];
  to: string | null;
  step: "waiting" | "copying" | "joining" | "removing";
  copiedBytes: number;
  totalBytes: number;
  secondsLeft: number | null;
  problem: string;
}

export interface Placement {
  replicas: string;
  /** Of shard 0. */
  leader: string | null;
  nodes: PlacedNode[];
  /** Shard 0, once it has no series. */
  home: Shard | null;
  shards: Shard[];
  scaleOut: { shards: number; step: string } | null;
  moves: Move[];
}

export const withHome = ({ home, shards }: Placement): Shard[] => (home ? [home, ...shards] : shards);

export interface Cluster {
  /** Of the node that serves this page. */
  status: Status;
  members: Member[];
  change: string;
  /** Null unless the cluster has scaled out. */
  placement: Placement | null;
}

const PATIENCE_MS = 15_000;

/** In a larger cluster, the page avoids whatever costs a request to every node. */
export const FEW_NODES = 9;

export async function cluster(): Promise<Cluster> {
  const patience = AbortSignal.timeout(PATIENCE_MS);
  const listed = () => ask<{ members: Member[]; change: string }>("cluster/members", {}, patience);
  const status = await ask<Status>("cluster/status", {}, patience);
  // A node that starts knows the others, although it refuses what follows.
  rememberNodes({ self: status.node, hasTls: status.security !== undefined, members: status.members });
  if (!status.scaledOut) return { ...(await listed()), status, placement: null };
  const placement = await ask<Placement>("cluster/placement", { details: "true" }, patience);
  const members = placement.nodes.map((node) => ({ ...node, lag: node.lag ?? null }));
  const change = members.length <= FEW_NODES && placement.leader ? (await listed()).change : "";
  return { status, members, change, placement };
}

export type Settings = Record<string, string>;

/** The settings in force; null if the node can't tell, as before it has joined. */
export const settings = (): Promise<Settings | null> =>
  ask<{ settings: Settings }>("cluster/settings").then(
    (answer) => answer.settings,
    () => null,
  );

/** The shards that have series, and who leads them. */
export const leaders = ({ status, placement }: Cluster): Pick<Shard, "shard" | "leader" | "paused">[] =>
  placement?.shards ?? status.shards.map(({ leader }, shard) => ({ shard, leader: leader?.name ?? null, paused: false }));

/** Without the new shards of a split, which are about to elect their first leaders. */
export const leaderless = (state: Cluster): number[] =>
  leaders(state).flatMap(({ shard, leader, paused }) => (leader || paused ? [] : [shard]));

/** Whether nothing was ever written. A node that is not ready may not have read its log yet. */
export const isBlank = ({ status, placement }: Cluster): boolean =>
  placement
    ? placement.shards.every(({ copies, series, blockBytes }) => copies > 0 && series + blockBytes === 0)
    : status.ready && status.series === 0 && status.blocks === 0;

const LISTED_MAX = 4;

/** `shard 1`, `shards 1, 2` or `12 shards`. */
export const shardList = (shards: number[], listedMax = LISTED_MAX): string =>
  shards.length > listedMax ? many(shards.length, "shard") : `shard${shards.length === 1 ? "" : "s"} ${shards.join(", ")}`;

export interface Summary {
  text: string;
  mood: "good" | "warn" | "bad";
}

/** The one sentence to read at night. */
export function summary(state: Cluster): Summary {
  const { members, change, status, placement } = state;
  const leading = leaders(state).map(({ leader }) => leader);
  const silent = members.filter((member) => member.lag === null).map((member) => member.name);
  const who = silent.length > LISTED_MAX ? many(silent.length, "node") : silent.join(", ");
  const gone = silent.length > 0 ? `${who} ${silent.length === 1 ? "does" : "do"} not answer` : "";
  const bad = (what: string): Summary => ({ text: [what, gone].filter(Boolean).join(": "), mood: "bad" });
  const warn = (text: string): Summary => ({ text, mood: "warn" });
  const unled = leaderless(state);
  if (unled.length > 0)
    return bad(leading.length === 1 ? "No leader, so no writes" : `No leader of ${shardList(unled)}, so no writes there`);
  if (placement && !placement.leader) return bad("No leader of shard 0, so no rules or moves");
  if (placement?.shards.some(({ paused }) => paused)) return (gone ? bad : warn)("Writes are paused while a shard is split");
  if (gone) return bad("");
  if (!status.ready) return warn(`${status.node} is not ready: ${status.reason}`);
  if (placement?.scaleOut) return warn(`Scaling out to ${many(placement.scaleOut.shards, "shard")}`);
  if (change) return warn(change);
  const short = placement ? withHome(placement).filter(({ copies, wantedCopies }) => copies < wantedCopies) : [];
  if (short.length > 0) return warn(`Too few copies of ${shardList(short.map(({ shard }) => shard))}`);
  if (placement?.moves.length)
    return { text: `All ${members.length} nodes answer, ${many(placement.moves.length, "move")} in progress`, mood: "good" };
  const leads = new Set(leading).size === 1 && members.length > 1 ? `, ${leading[0]} leads` : "";
  return { text: (members.length === 1 ? "The node is ready" : `All ${members.length} nodes answer`) + leads, mood: "good" };
}
