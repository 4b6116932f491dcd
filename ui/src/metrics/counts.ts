/** The exact counts of one metric's labels, from the nodes' index. */
import { askData } from "../lib/api";
import { STALE } from "./inventory";

export interface Label {
  name: string;
  values: number;
  series: number;
  largest: { value: string; series: number }[];
}

export interface Counts {
  series: number;
  labels: Label[];
}

const LARGEST = 8;

export const countLabels = (metric: string, signal: AbortSignal): Promise<Counts> =>
  askData("status/cardinality", { metric, limit: LARGEST, ...STALE }, signal);

/** Those with the most series of the metric, the largest first. The series without the label have the empty owner. */
export function owners(counts: Counts, label: string): Label["largest"] {
  const { series = 0, largest = [] } = counts.labels.find(({ name }) => name === label) ?? {};
  const all = [...largest, { value: "", series: counts.series - series }];
  return all.filter((each) => each.series > 0).sort((a, b) => b.series - a.series);
}
