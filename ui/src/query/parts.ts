/** What the legend and the table have in common. */
import type { Labels } from "../lib/api";
import { button, h } from "../lib/dom";
import { seriesElement } from "../lib/labels";

export interface Order<Column> {
  by: Column;
  isDown: boolean;
}

/** The head of a column, which sorts by it. */
export function sortingHead<Column>(
  text: string,
  column: Column,
  order: Order<Column> | null,
  sort: () => void,
  kind?: string,
): HTMLElement {
  const direction = !order || order.by !== column ? "none" : order.isDown ? "descending" : "ascending";
  return h("th", { scope: "col", class: kind, "aria-sort": direction }, button(text, sort));
}

export const commonLabels = (common: Labels): HTMLElement | false =>
  Object.keys(common).length > 0 &&
  h("p", { class: "common" }, h("span", { class: "quiet" }, "Common labels: "), seriesElement(common));

/** An empty result, with the usual reasons for it. */
export const nothing = (finding: string, advice: string): HTMLElement =>
  h(
    "p",
    { class: "nothing" },
    h("strong", {}, finding),
    " Check the names and labels under ",
    h("a", { href: "#metrics" }, "Metrics"),
    `. ${advice} A rate needs a window with at least two samples.`,
  );
