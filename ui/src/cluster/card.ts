/** One node of the cluster: how it fares, and what to do if it does not answer. */
import { h } from "../lib/dom";
import { bytes, many } from "../lib/format";
import { type Cluster, leaderless, leaders, type Member, type Status, shardList } from "./state";

/** A node's own metrics, by their names. */
export type Measures = Record<string, number>;

export function card(
  member: Member,
  status: Status | undefined,
  state: Cluster,
  measures: Measures,
  lastSeen: string,
): HTMLElement {
  const led = leaders(state).flatMap(({ leader, shard }) => (leader === member.name ? [shard] : []));
  const isSilent = member.lag === null;
  const facts: [string, ...(Node | string)[]][] = [["Address", member.http]];
  if (member.lag !== null) facts.push(["Behind", many(member.lag, "entry", "entries")]);
  else facts.push(["Last seen", lastSeen]);
  if (status && !status.ready) facts.push(["Not ready", status.reason]);
  if (status) facts.push(["Head", ...head(status)]);
  if (status?.headFilledBy) facts.push(["Filled by", status.headFilledBy]);
  const { raft_tsdb_disk_free_bytes: free, raft_tsdb_disk_size_bytes: size } = measures;
  if (!isSilent && size > 0 && free >= 0)
    facts.push(["Disk", meter(1 - free / size, "Disk used"), ` ${bytes(free)} of ${bytes(size)} free`]);
  if (status?.disk && status.disk !== "room") facts.push(["Disk", bad(status.disk)]);
  if (status?.clock === "unfit" || status?.clock === "disputed")
    facts.push(["Clock", bad(`${status.clock}, ${status.clockOffsetMs ?? "?"} ms off`)]);
  if (status?.cpu === "starved") facts.push(["CPU", bad("overloaded")]);
  if (status?.version) facts.push(["Version", status.version]);
  return h(
    "article",
    { class: `node${led.length > 0 ? " leads" : ""}${isSilent ? " silent" : ""}`, "data-key": member.name },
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

function head({ ready, series, headBytes, headBytesMax }: Status): (Node | string)[] {
  // A node that starts has an empty Head until it has read its log.
  if (series === undefined || (series === 0 && !ready)) return ["not counted yet"];
  const counted = many(series, "series", "series");
  if (headBytes === undefined || !headBytesMax) return [counted];
  const used = h("span", { class: "unbroken" }, `${bytes(headBytes)} of ${bytes(headBytesMax)}`);
  return [meter(headBytes / headBytesMax, "Head used"), ` ${counted}, `, used];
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

const meter = (share: number, name: string) => h("meter", { value: share, high: 0.85, "aria-label": name });
