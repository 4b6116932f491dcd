/** Where the shards of a scaled-out cluster are: problems, moves, and a grid of nodes and shards. */
import { button, h, scrolled } from "../lib/dom";
import { bytes, count, many, roughly } from "../lib/format";
import { type Move, type PlacedNode, type Placement, type Replica, type Shard, shardList, withHome } from "./state";

/** With more shards than this, the cells are too narrow for words. */
const WORDED_SHARDS_MAX = 12;

/** A sign for each kind of cell, so that color is never the only difference. */
const SIGNS = { leader: "●", follower: "○", listener: "◌", arriving: "↓", leaving: "↑", unavailable: "×" };
type Kind = keyof typeof SIGNS;

export const drawPlacement = (placement: Placement, select: (node: string) => void): HTMLElement =>
  h(
    "section",
    { class: "placement" },
    h("h2", {}, "Shards"),
    h(
      "div",
      {},
      h("div", { class: "remarks" }, ...notes(placement)),
      moveRows(placement.moves),
      scrolled("Grid of nodes and shards", grid(placement, select)),
      h(
        "p",
        { class: "key" },
        ...Object.entries(SIGNS).map(([kind, sign]) => h("span", {}, h("i", { class: kind }, sign), kind)),
      ),
      inWords(placement),
    ),
  );

const describeShard = ({ shard, piece, of, copies, wantedCopies, series, blockBytes }: Shard, { home }: Placement): string =>
  shard === home?.shard
    ? `shard 0: members, settings and rules; ${copies} of ${wantedCopies} voters`
    : `shard ${shard}: piece ${piece}/${of}; ${copies} of ${wantedCopies} copies; ${count(series)} series, ${bytes(blockBytes)} of blocks`;

/** What the grid tells only to a pointer that rests on it. */
function inWords(placement: Placement): HTMLElement {
  const replica = ({ node, state, leaving, problem }: Replica) =>
    `${node} ${[state, leaving && "leaving", problem].filter(Boolean).join(", ")}`;
  const item = (shard: Shard) =>
    h(
      "li",
      { "data-key": shard.shard },
      describeShard(shard, placement),
      h("p", { class: "quiet" }, shard.replicas.map(replica).join("; ")),
    );
  return h("details", {}, h("summary", {}, "Each shard in words"), h("ul", {}, ...withHome(placement).map(item)));
}

function notes(placement: Placement): (HTMLElement | null)[] {
  const { nodes, shards, replicas, scaleOut } = placement;
  const sum = (field: "series" | "blockBytes") => shards.reduce((total, shard) => total + shard[field], 0);
  const copies = replicas === "all" ? "a copy on every node" : `${replicas} copies each`;
  const sizes = shards.every((shard) => shard.copies > 0)
    ? ` ${count(sum("series"))} series and ${bytes(sum("blockBytes"))} of blocks, counted once.`
    : "";
  const note = (mood: string, concerned: Shard[], text: string) =>
    concerned.length > 0
      ? h(
          "p",
          { class: mood },
          `${shardList(
            concerned.map(({ shard }) => shard),
            Infinity,
          )}: ${text}.`,
        )
      : null;
  const short = withHome(placement).filter((shard) => shard.copies < shard.wantedCopies && !shard.paused);
  const why = (shard: Shard) => `${shard.copies} of ${shard.wantedCopies} copies, because ${shard.whyMissing}`;
  return [
    h("p", {}, `${many(shards.length, "shard")} on ${many(nodes.length, "node")}, with ${copies}.${sizes}`),
    scaleOut && h("p", { class: "warn" }, `Scaling out to ${many(scaleOut.shards, "shard")}: ${scaleOut.step}.`),
    note(
      "warn",
      shards.filter(({ paused }) => paused),
      "writes are paused for a split. Senders get 503 and retry",
    ),
    note(
      "bad",
      shards.filter(({ leader, paused }) => !leader && !paused),
      "no leader, so writes and queries fail",
    ),
    ...[...new Set(short.map(why))].map((text) =>
      note(
        "bad",
        short.filter((shard) => why(shard) === text),
        text,
      ),
    ),
  ];
}

const percent = ({ copiedBytes, totalBytes }: Move) => Math.floor((100 * copiedBytes) / Math.max(1, totalBytes));

function moveRows(moves: Move[]): HTMLElement {
  return h(
    "ul",
    { class: "moves" },
    ...moves.map((move) => {
      const { shard, from, to, step, copiedBytes, totalBytes, secondsLeft, problem } = move;
      const what = `Shard ${shard}: ${to ? `${from.join(", ") || "new copy"} → ${to}` : `leaving ${from.join(", ")}`}`;
      const state = {
        waiting: "waiting to copy",
        copying: `${bytes(copiedBytes)} of ${bytes(totalBytes)}${secondsLeft === null ? ", stalled" : `, about ${roughly(secondsLeft)} left`}`,
        joining: "copied, catching up",
        removing: "removing the old copy",
      }[step];
      return h(
        "li",
        { "data-key": what },
        h("span", {}, what),
        h("progress", { max: 100, value: to ? percent(move) : 100, "aria-label": what }),
        h("span", { class: problem ? "bad" : "quiet" }, state, problem && `: ${problem}`),
      );
    }),
  );
}

function kindOf({ state, leaving }: Replica): Kind {
  if (state === "down" || state === "lost" || state === "unhealthy") return "unavailable";
  if (leaving || state === "removed") return "leaving";
  return state === "leader" || state === "follower" || state === "listener" ? state : "arriving";
}

function grid(placement: Placement, select: (node: string) => void): HTMLElement {
  const { nodes, moves } = placement;
  const shards = withHome(placement);
  const isWorded = placement.shards.length <= WORDED_SHARDS_MAX;
  const word = (text: string) => isWorded && h("span", { class: "extra" }, text);
  const cell = (node: PlacedNode, { shard, replicas }: Shard) => {
    const replica = (shard === 0 || node.shards.includes(shard)) && replicas.find((each) => each.node === node.name);
    if (!replica) return h("td");
    const kind = kindOf(replica);
    const move = moves.find((each) => each.shard === shard && each.to === node.name && each.step === "copying");
    const state = kind === "leaving" ? kind : replica.state;
    const done = move ? `${percent(move)}%` : "";
    const title = `shard ${shard} on ${node.name}: ${[state, done, replica.problem].filter(Boolean).join(", ")}`;
    return h("td", { class: kind, title, "aria-label": title }, SIGNS[kind], word(` ${done || state}`));
  };
  const head = (shard: Shard) =>
    h(
      "th",
      {
        scope: "col",
        class: shard.paused ? "warn" : !shard.leader || shard.copies < shard.wantedCopies ? "bad" : "",
        title: describeShard(shard, placement),
      },
      h("span", {}, word("shard "), shard.shard),
    );
  const row = (node: PlacedNode) =>
    h(
      "tr",
      { "data-key": node.name },
      h(
        "th",
        { scope: "row" },
        button(node.name, () => select(node.name), { class: "link" }),
        node.zone && ` ${node.zone}`,
        !node.up && h("span", { class: "bad" }, " down"),
        node.draining && h("span", { class: "warn" }, node.shards.length > 0 ? " draining" : " drained"),
      ),
      ...shards.map((shard) => cell(node, shard)),
      isWorded &&
        h(
          "td",
          { class: "held extra" },
          node.up && node.series !== undefined && `${count(node.series)} series, ${bytes(node.blockBytes ?? 0)} of blocks`,
        ),
    );
  return h(
    "table",
    { class: isWorded ? "grid" : "grid dense", "aria-label": "Replicas by node and shard" },
    h("thead", {}, h("tr", {}, h("th", { scope: "row" }, "Node"), ...shards.map(head))),
    h("tbody", {}, ...nodes.toSorted((a, b) => a.zone.localeCompare(b.zone)).map(row)),
  );
}
