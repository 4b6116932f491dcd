import { ask } from "../lib/api";
import { byId, h, put, svg } from "../lib/dom";
import { bytes, clock, elapsed, roughly, short, time } from "../lib/format";
import { Colors } from "../query/colors";
import { advice, ReportView } from "./report";

interface Problem {
  critical: boolean;
  text: string;
  advice: string;
  view: string;
}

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

/** Points to the overview from the other views. A user who may not see it gets no hint. */
export async function countProblems(): Promise<void> {
  showCount((await ask<Overview>("cluster/overview").catch(() => null))?.problems ?? []);
}

function showCount(problems: Problem[]): void {
  const badge = byId("problems");
  badge.className = problems.some((each) => each.critical) ? "bad" : "warning";
  put(badge, problems.length > 0 && ` (${problems.length})`);
}

function draw({ problems, graphs, disks, facts, events }: Overview): HTMLElement[] {
  showCount(problems);
  const space = Object.entries(disks).map(([node, disk]) => [
    `Disk of ${node}`,
    `${bytes(disk.freeBytes)} of ${bytes(disk.sizeBytes)} free${disk.daysLeft === null ? "" : `, full in ${roughly(disk.daysLeft * 86_400)}`}`,
  ]);
  return [
    h(
      "section",
      { class: "problems" },
      problems.length === 0 && h("b", { class: "good" }, "No problems found"),
      ...problems.map(problem),
    ),
    h("div", { class: "tiles" }, ...graphs.map(graph)),
    h(
      "div",
      { class: "tiles" },
      pairs("State", [...Object.entries(facts), ...space]),
      pairs(
        "Recent events",
        events.map((event) => [time(event.timeMs / 1000), event.text]),
      ),
    ),
  ];
}

const problem = (each: Problem): HTMLElement =>
  h(
    "div",
    {},
    h("b", { class: each.critical ? "bad" : "warning" }, each.text),
    " ",
    h("a", { href: `#${each.view}` }, `See ${each.view}`),
    advice(each.advice),
  );

const pairs = (title: string, rows: string[][]): HTMLElement =>
  h(
    "section",
    {},
    h("h2", {}, title),
    h("dl", {}, ...rows.flatMap(([name, value]) => [h("dt", { class: "quiet" }, name), h("dd", {}, value)])),
  );

/** The scale begins at zero, and all lines end at the right edge, which is now. */
function graph({ title, unit, stepSeconds, lines }: Graph): HTMLElement {
  const all = Object.entries(lines);
  const colors = new Colors().of(all.map(([name]) => ({ name })));
  const steps = Math.max(2, ...all.map(([, values]) => values.length)) - 1;
  const most = Math.max(0, ...all.map(([, values]) => Math.max(...values)));
  const points = (values: number[]) =>
    values.map((value, i) => `${steps + 1 - values.length + i},${1 - value / (most || 1)}`).join(" ");
  const key = ([name, values]: [string, number[]], place: number) => {
    const dot = h("i");
    dot.style.background = colors[place];
    return h("span", {}, dot, `${name} `, h("b", {}, values.length > 0 ? UNITS[unit](values.at(-1)!) : "…"));
  };
  return h(
    "section",
    { class: "trend" },
    h("h2", {}, title),
    h("p", { class: "quiet" }, `0 to ${UNITS[unit](most)}, since ${clock(Date.now() / 1000 - steps * stepSeconds)}`),
    svg(
      "svg",
      { viewBox: `0 0 ${steps} 1`, preserveAspectRatio: "none", role: "img", "aria-label": title },
      ...all.map(([, values], place) => svg("polyline", { points: points(values), stroke: colors[place] })),
    ),
    h("p", {}, ...all.map(key)),
  );
}
