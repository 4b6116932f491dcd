import { h, svg } from "../lib/dom";
import { bytes, clock, elapsed, roughly, short, time } from "../lib/format";
import { Colors } from "../query/colors";
import { type Problem, problemList, showCount } from "./problems";
import { ReportView } from "./report";

interface Graph {
  title: string;
  unit: "count" | "seconds" | "bytes";
  stepSeconds: number;
  lines: Record<string, number[]>;
}

interface Overview {
  problems: Problem[];
  graphs: Graph[];
  disks: Record<string, { freeBytes: number; sizeBytes: number; daysLeft: number | null }>;
  facts: Record<string, string>;
  events: { timeMs: number; text: string }[];
  silentNodes: string[];
}

const UNITS = { count: (value: number) => short(value, 3), seconds: elapsed, bytes };

export const overviewView = (): ReportView<Overview> => new ReportView(() => "cluster/overview", draw);

function draw({ problems, graphs, disks, facts, events }: Overview): HTMLElement[] {
  showCount(problems);
  const space = Object.entries(disks).map(([node, disk]) => [
    `Disk of ${node}`,
    `${bytes(disk.freeBytes)} of ${bytes(disk.sizeBytes)} free${disk.daysLeft === null ? "" : `, full in ${roughly(disk.daysLeft * 86_400)}`}`,
  ]);
  return [
    problemList(problems),
    h("div", { class: "tiles" }, ...graphs.map(graph)),
    h(
      "div",
      { class: "tiles" },
      pairs("State", [...Object.entries(facts), ...space], ([name]) => name),
      pairs(
        "Recent events",
        events.map((event) => [time(event.timeMs / 1000), event.text]),
        (event) => event.join(" "),
      ),
    ),
  ];
}

const pairs = (title: string, rows: string[][], keyOf: (row: string[]) => string): HTMLElement =>
  h(
    "section",
    {},
    h("h2", {}, title),
    h(
      "dl",
      {},
      ...rows.map((row) => h("div", { "data-key": keyOf(row) }, h("dt", { class: "quiet" }, row[0]), h("dd", {}, row[1]))),
    ),
  );

/** The scale begins at zero, and all lines end at the right edge, which is now. */
function graph({ title, unit, stepSeconds, lines }: Graph): HTMLElement {
  const all = Object.entries(lines);
  const colors = new Colors().of(all.map(([name]) => ({ name })));
  const steps = Math.max(2, ...all.map(([, values]) => values.length)) - 1;
  const most = Math.max(0, ...all.map(([, values]) => Math.max(...values)));
  // A mean time of zero stands for a step without any request.
  const isMeasured = (value?: number): value is number => value !== undefined && (unit !== "seconds" || value > 0);
  const path = (values: number[]) =>
    values
      .map((value, i) => {
        const point = `${steps + 1 - values.length + i},${1 - value / (most || 1)}`;
        return !isMeasured(value) ? "" : isMeasured(values[i - 1]) ? `L${point}` : `M${point}h0`;
      })
      .join("");
  const key = ([name, values]: [string, number[]], place: number) => {
    const dot = h("i");
    dot.style.background = colors[place];
    const now = values.at(-1);
    return h("span", {}, dot, `${name} `, h("b", {}, isMeasured(now) ? UNITS[unit](now) : "none"));
  };
  return h(
    "section",
    { class: "trend" },
    h("h2", {}, title),
    h(
      "p",
      { class: "quiet" },
      all.some(([, values]) => values.some(isMeasured))
        ? `0 to ${UNITS[unit](most)}, since ${clock(Date.now() / 1000 - steps * stepSeconds)}`
        : "Nothing measured yet",
    ),
    svg(
      "svg",
      { viewBox: `0 0 ${steps} 1`, preserveAspectRatio: "none", role: "img", "aria-label": title },
      ...all.map(([, values], place) => svg("path", { d: path(values), stroke: colors[place] })),
    ),
    h("p", {}, ...all.map(key)),
  );
}
