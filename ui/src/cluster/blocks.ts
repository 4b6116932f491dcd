/** Blocks: their totals, a timeline with a lane for each shard, and a table. */
import { h, svg } from "../lib/dom";
import { bytes, count, duration, many, time, zoned } from "../lib/format";
import type { Settings } from "./state";

export interface Block {
  ulid: string;
  minTimeMs: number;
  maxTimeMs: number;
  level: number;
  encoding: "prometheus" | "dense";
  here: boolean;
  sizeBytes?: number;
  series?: number;
  samples?: number;
  /** How many shards inherited it in a split. */
  sharedBy?: number;
}

export interface Lane {
  shard: number;
  blocks: Block[];
}

/** Each shard counts its share of an inherited block, since its siblings list it too, or have rewritten their shares. */
export function share(block: Block): Block {
  const part = (whole?: number) => whole && Math.round(whole / (block.sharedBy ?? 1));
  return { ...block, sizeBytes: part(block.sizeBytes), series: part(block.series), samples: part(block.samples) };
}

const blockCount = (all: Block[]) => many(new Set(all.map((block) => (block.sharedBy ? block.ulid : block))).size, "block");

const remark = ({ here, sharedBy }: Block) =>
  [sharedBy && `1/${sharedBy} of an inherited block`, !here && "not on this node yet"].filter(Boolean).join(", ");

const LANE = 30;
const LABEL_WIDTH = 64;
const ROWS_MAX = 200;
const DAY = 86_400;
const STEPS = [300, 900, 3600, 10_800, 21_600, 43_200, DAY, 2 * DAY, 7 * DAY, 30 * DAY, 90 * DAY, 365 * DAY];

export function drawBlocks(lanes: Lane[], width: number): Element {
  const all = lanes.flatMap(({ blocks }) => blocks);
  if (all.length === 0) return h("p", {}, "None yet: all samples are in the Head, which becomes a block every few hours.");
  const now = Date.now() / 1000;
  const start = all.reduce((first, block) => Math.min(first, block.minTimeMs / 1000), now);
  const height = lanes.length * LANE + 22;
  const left = lanes.length === 1 ? 0 : 64;
  const x = (at: number) => left + (Math.min(at - start, now - start) / (now - start)) * (width - left);
  const picture = svg("svg", {
    height,
    viewBox: `0 0 ${width} ${height}`,
    role: "img",
    "aria-label": `${blockCount(all)} by time`,
  });
  lanes.forEach(({ blocks, shard }, lane) => {
    const y = lane * LANE;
    if (left > 0) picture.append(svg("text", { x: 0, y: y + 17 }, `shard ${shard}`));
    const newest = blocks.reduce((end, block) => Math.max(end, block.maxTimeMs / 1000), start);
    const head = svg("rect", { class: "head", x: x(newest), y, width: Math.max(0, x(now) - x(newest)), height: LANE - 6 });
    head.append(svg("title", {}, "Head: in memory, and in the Raft log"));
    picture.append(head, ...blocks.map((block) => shape(block, x, y)));
    const label = (from: number, to: number, text: string) => {
      if (x(to) - x(from) >= LABEL_WIDTH) picture.append(svg("text", { class: "size", x: x(from) + 6, y: y + 16 }, text));
    };
    label(newest, now, "Head");
    let labelledTo = -Infinity; // blocks may overlap, their labels must not
    for (const { minTimeMs, maxTimeMs, sizeBytes } of blocks.toSorted((a, b) => a.minTimeMs - b.minTimeMs)) {
      if (sizeBytes === undefined || minTimeMs < labelledTo) continue;
      label(minTimeMs / 1000, maxTimeMs / 1000, bytes(sizeBytes));
      labelledTo = maxTimeMs;
    }
  });
  const step = STEPS.find((each) => (now - start) / each <= width / 110) ?? STEPS.at(-1)!;
  const shift = zoned(0).getTimezoneOffset() * 60;
  for (let at = Math.ceil((start - shift) / step) * step + shift; at <= now; at += step) {
    if (x(at) < LABEL_WIDTH / 3 || x(at) > width - LABEL_WIDTH / 3) continue; // it would be cut off
    picture.append(
      svg(
        "text",
        { x: x(at), y: height - 4, "text-anchor": "middle" },
        step >= DAY ? time(at).slice(5, 10) : time(at).slice(11, 16),
      ),
    );
  }
  return picture;
}

function shape(block: Block, x: (at: number) => number, y: number): SVGElement {
  const [from, to] = [block.minTimeMs / 1000, block.maxTimeMs / 1000];
  const opacity = Math.min(0.6, 0.3 + 0.08 * block.level);
  const rect = svg("rect", {
    class: `block${block.here ? "" : " absent"}`,
    x: x(from),
    y,
    height: LANE - 6,
    width: Math.max(1, x(to) - x(from) - 1),
    opacity,
  });
  const { samples, series = 0, sizeBytes = 0 } = block;
  const size =
    samples === undefined
      ? "being built"
      : `${many(samples, "sample")} of ${many(series, "series", "series")}, ${bytes(sizeBytes)}`;
  rect.append(
    svg(
      "title",
      {},
      `${time(from)} to ${time(to)}\n${size}\n${block.ulid}, level ${block.level}, ${block.encoding} encoding\n${remark(block)}`.trim(),
    ),
  );
  return rect;
}

function perSample(sizeBytes: number, samples: number): string {
  return (sizeBytes / samples).toFixed(2);
}

export function blockTotals(lanes: Lane[], settings: Settings | null): HTMLElement {
  const all = lanes.flatMap(({ blocks }) => blocks);
  const sum = (field: "sizeBytes" | "samples") => all.reduce((total, block) => total + (block[field] ?? 0), 0);
  const limits = settings ? [settings.retention_time, settings.retention_size].filter((limit) => limit !== "none") : ["unknown"];
  return h(
    "p",
    { class: "totals" },
    all.length > 0 && `${blockCount(all)} with ${many(sum("samples"), "sample")}, ${bytes(sum("sizeBytes"))} in total. `,
    sum("samples") > 0 && `${perSample(sum("sizeBytes"), sum("samples"))} bytes per sample. `,
    `Retention: ${limits.join(" or ") || "unlimited"}.`,
  );
}

/** The newest blocks first; null if there are none. */
export function blockRows(lanes: Lane[]): HTMLElement | null {
  const all = lanes.flatMap(({ blocks, shard }) => blocks.map((block) => ({ ...block, shard })));
  if (all.length === 0) return null;
  all.sort((a, b) => b.minTimeMs - a.minTimeMs);
  const columns: [title: string, style: string, text: (block: Block & { shard: number }) => string][] = [
    ["Start", "", (block) => time(block.minTimeMs / 1000) + (remark(block) && ` (${remark(block)})`)],
    ["Duration", "", ({ minTimeMs, maxTimeMs }) => duration(Math.ceil((maxTimeMs - minTimeMs) / 60_000) * 60)],
    ["ID", "", ({ ulid }) => ulid],
    ["Level", "number", ({ level }) => String(level)],
    ["Encoding", "", ({ encoding }) => encoding],
    ["Series", "number", ({ series }) => (series === undefined ? "" : count(series))],
    ["Samples", "number", ({ samples }) => (samples === undefined ? "" : count(samples))],
    ["Bytes/sample", "number", ({ sizeBytes = 0, samples }) => (samples ? perSample(sizeBytes, samples) : "")],
    ["Size", "number", ({ sizeBytes }) => (sizeBytes === undefined ? "being built" : bytes(sizeBytes))],
  ];
  if (lanes.length > 1) columns.unshift(["Shard", "", ({ shard }) => String(shard)]);
  return h(
    "table",
    { class: "word" },
    all.length > ROWS_MAX && h("caption", { class: "quiet" }, `The newest ${ROWS_MAX} blocks`),
    h("thead", {}, h("tr", {}, ...columns.map(([title, style]) => h("th", { class: style }, title)))),
    h(
      "tbody",
      {},
      ...all
        .slice(0, ROWS_MAX)
        .map((block) =>
          h(
            "tr",
            { "data-key": `${block.shard} ${block.ulid}` },
            ...columns.map(([, style, text]) => h("td", { class: style }, text(block))),
          ),
        ),
    ),
  );
}
