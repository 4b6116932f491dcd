/** The state of the queries in the page's address, with the names that Prometheus's own page uses, so that links to it open here. */
import { duration, exactTime, parseDuration, parseTime } from "../lib/format";

export interface Question {
  expression: string;
  tab: "graph" | "table";
  stacked: boolean;
}

/** What all queries are asked for. */
export interface Span {
  range: number; // seconds
  end: number | null; // null: now
  step: number | null; // null: by the range
}

export interface State {
  questions: Question[];
  span: Span;
}

export const RANGE_FIRST = 3600;

const utcTime = (text: string | null) => (text ? parseTime(text, true) : null);

/** A duration in whole milliseconds, as a node counts them, from `least` seconds to a hundred years. Otherwise null. */
function durationOf(text: string | null, least: number): number | null {
  const seconds = Math.round((parseDuration(text ?? "") ?? 0) * 1000) / 1000;
  return seconds >= least && seconds <= 100 * 31_536_000 ? seconds : null;
}

export const parseRange = (text: string | null): number | null => durationOf(text, 1);
export const parseStep = (text: string | null): number | null => durationOf(text, 0.001);

/** The end that a link gives, if it is no time. */
export function unreadEnd(search: string): string | null {
  const all = new URLSearchParams(search);
  const text = all.get("g0.end_input") || all.get("g0.moment_input");
  return text && utcTime(text) === null ? text : null;
}

export function readLink(search: string, hash = ""): State {
  const all = new URLSearchParams(search);
  const get = (place: number, name: string) => all.get(`g${place}.${name}`);
  const questions: Question[] = [];
  for (let place = 0; get(place, "expr") !== null; place++) {
    const tab = get(place, "tab");
    questions.push({
      expression: get(place, "expr")!,
      tab: tab === "graph" || tab === "0" ? "graph" : "table", // as Prometheus, which begins with the table
      stacked: get(place, "display_mode") === "stacked" || get(place, "stacked") === "1",
    });
  }
  const earlier = new URLSearchParams(hash.slice(1)); // links of this page as it was before
  if (questions.length === 0 && earlier.has("q")) {
    questions.push({ expression: earlier.get("q")!, tab: "graph", stacked: false });
    return { questions, span: { range: parseRange(earlier.get("range")) ?? RANGE_FIRST, end: null, step: null } };
  }
  return {
    questions,
    span: {
      range: parseRange(get(0, "range_input")) ?? RANGE_FIRST,
      end: utcTime(get(0, "end_input")) ?? utcTime(get(0, "moment_input")),
      step: parseStep(get(0, "step_input")) ?? (get(0, "res_type") === "fixed" ? parseStep(get(0, "res_step")) : null),
    },
  };
}

export function writeLink({ questions, span }: State): string {
  const all = new URLSearchParams();
  questions.forEach(({ expression, tab, stacked }, place) => {
    const set = (name: string, value: string) => all.set(`g${place}.${name}`, value);
    set("expr", expression);
    set("tab", tab);
    if (stacked) set("display_mode", "stacked");
    set("range_input", duration(span.range));
    if (span.end !== null) set(tab === "graph" ? "end_input" : "moment_input", exactTime(span.end, true));
    if (span.step !== null) {
      set("res_type", "fixed");
      set("res_step", String(span.step));
    }
  });
  return all.size > 0 ? `?${all}` : "";
}
