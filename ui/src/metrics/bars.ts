import { h } from "../lib/dom";
import { bytes, count, many } from "../lib/format";
import type { Cardinality, Entry } from "./inventory";

/** Entries with a bar for each. */
export function bars(entries: Entry[], text: (value: number) => string = count): HTMLElement {
  const most = Math.max(1, ...entries.map((entry) => entry.value));
  return h(
    "ul",
    { class: "bars-list" },
    ...entries.map(({ name, value }) => {
      const bar = h("i");
      bar.style.width = `${(100 * value) / most}%`;
      return h("li", {}, bar, h("span", {}, name), h("span", { class: "number" }, text(value)));
    }),
  );
}

/** The labels that cost most, over all metrics. */
export function greatest({ headStats, ...lists }: Cardinality): HTMLElement[] {
  const part = (title: string, list: HTMLElement) => h("section", {}, h("h3", {}, title), list);
  return [
    h("h2", {}, "Cardinality"),
    h(
      "p",
      { class: "quiet" },
      `${many(headStats.numSeries, "series", "series")} and ${many(headStats.chunkCount, "chunk")} in the Head, with those that have ended or are deleted`,
    ),
    part("Labels with the most values", bars(lists.labelValueCountByLabelName)),
    part("Label pairs with the most series", bars(lists.seriesCountByLabelValuePair)),
    part("Labels using the most memory", bars(lists.memoryInBytesByLabelName, bytes)),
  ];
}
