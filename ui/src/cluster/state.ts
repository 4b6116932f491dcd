/** How the cluster stands, asked again and again. */
import { ask } from "../lib/api";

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
  shards: { leader: { name: string } | null }[];
}

export interface Cluster {
  /** Of the node that serves this page. */
  status: Status;
  members: Member[];
  change: string;
}

const PATIENCE_MS = 15_000;

export async function cluster(): Promise<Cluster> {
  const patience = AbortSignal.timeout(PATIENCE_MS);
  const [status, { members, change }] = await Promise.all([
    ask<Status>("cluster/status", {}, patience),
    ask<{ members: Member[]; change: string }>("cluster/members", {}, patience),
  ]);
  return { status, members, change };
}

export type Settings = Record<string, string>;

/** The settings in force; null if the node can't tell, as before it has joined. */
export const settings = (): Promise<Settings | null> =>
  ask<{ settings: Settings }>("cluster/settings").then(
    (answer) => answer.settings,
    () => null,
  );

/** Who leads each shard. */
export const leaders = ({ status }: Cluster): (string | undefined)[] => status.shards.map((shard) => shard.leader?.name);

/** Whether nothing was ever written. */
export const isBlank = ({ status }: Cluster): boolean => status.series === 0 && status.blocks === 0;

export interface Summary {
  text: string;
  mood: "good" | "warn" | "bad";
}

/** The one sentence to read at night. */
export function summary(state: Cluster): Summary {
  const { members, change, status } = state;
  const leading = leaders(state);
  const silent = members.filter((member) => member.lag === null).map((member) => member.name);
  const leaderless = leading.flatMap((leader, shard) => (leader ? [] : [shard]));
  const gone = silent.length > 0 ? `${silent.join(", ")} ${silent.length === 1 ? "does" : "do"} not answer` : "";
  if (leaderless.length > 0) {
    const which =
      leading.length === 1 ? "No leader, so no writes" : `No leader of shard ${leaderless.join(", ")}, so no writes there`;
    return { text: [which, gone].filter(Boolean).join(": "), mood: "bad" };
  }
  if (gone) return { text: gone, mood: "bad" };
  if (!status.ready) return { text: `${status.node} is not ready: ${status.reason}`, mood: "warn" };
  if (change) return { text: change, mood: "warn" };
  const leads = new Set(leading).size === 1 && members.length > 1 ? `, ${leading[0]} leads` : "";
  return { text: (members.length === 1 ? "The node is ready" : `All ${members.length} nodes answer`) + leads, mood: "good" };
}
