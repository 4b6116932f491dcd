/** An answer at one time: a column for each label that tells the series apart, sorted by any. */

import { toNumber } from "../lib/api";
import { button, growing, h, put } from "../lib/dom";
import { clock, many, plain, short } from "../lib/format";
import { compare, seriesElement } from "../lib/labels";
import type { Histogram, Row, Rows } from "./answers";
import { QUANTILES, quantile } from "./quantile";

const FILTER_FROM = 15; // rows that one does not see at once
const SAMPLES_MAX = 50; // of a range selector, in one cell
const VALUE = ""; // no label has this name

export class Table {
  readonly element = h("div", { class: "table" });

  show({ rows }: Rows): void {
    if (rows.length === 0) {
      put(this.element, h("p", { class: "nothing" }, "No data at this time."));
      return;
    }
    const { common, names } = compare(rows.map((row) => row.labels));
    const body = h("tbody");
    const found = h("span", { class: "quiet" });
    const heads = new Map<string, HTMLElement>();
    let [by, isDown, wanted] = ["", false, ""];
    let isSorted = false;

    const fill = () => {
      const words = wanted.toLowerCase().split(/\s+/);
      const chosen = rows.filter((row) => {
        if (wanted === "") return true;
        const text = Object.entries(row.labels).join(" ").toLowerCase();
        return words.every((word) => text.includes(word));
      });
      if (isSorted) chosen.sort(by === VALUE ? byValue(isDown) : byLabel(by, isDown));
      found.textContent = wanted === "" ? "" : `${many(chosen.length, "series", "series")} of ${rows.length}`;
      growing(chosen.length, (place) => rowElement(chosen[place], names), body);
    };
    const sort = (name: string) => {
      isDown = by === name && isSorted ? !isDown : name === VALUE;
      [by, isSorted] = [name, true];
      for (const [each, head] of heads)
        head.setAttribute("aria-sort", each === name ? (isDown ? "descending" : "ascending") : "none");
      fill();
    };
    const head = (name: string, text: string, attributes = {}) => {
      const cell = h(
        "th",
        { scope: "col", "aria-sort": "none", ...attributes },
        button(text, () => sort(name)),
      );
      heads.set(name, cell);
      return cell;
    };
    const search = h("input", {
      type: "search",
      placeholder: "Filter",
      "aria-label": "Filter the series",
      oninput: () => {
        wanted = search.value.trim();
        fill();
      },
    });
    put(
      this.element,
      h(
        "div",
        { class: "above" },
        Object.keys(common).length > 0 &&
          h("p", { class: "common" }, h("span", { class: "quiet" }, "Common labels: "), seriesElement(common)),
        rows.length >= FILTER_FROM && search,
        found,
      ),
      h(
        "div",
        { class: "scrolled" },
        h(
          "table",
          {},
          h(
            "thead",
            {},
            h(
              "tr",
              {},
              ...names.map((name) => head(name, name === "__name__" ? "metric" : name)),
              head(VALUE, "Value", { class: "number" }),
            ),
          ),
          body,
        ),
      ),
    );
    fill();
  }
}

const height = (row: Row) => (row.histogram ? row.histogram.count : toNumber(row.samples.at(-1)?.[1] ?? "NaN"));

/** What has no value comes last, however it is sorted. */
const byValue = (isDown: boolean) => (a: Row, b: Row) => {
  const [left, right] = [height(a), height(b)];
  if (Number.isNaN(left) || Number.isNaN(right)) return Number(Number.isNaN(left)) - Number(Number.isNaN(right));
  return left === right ? 0 : left < right === isDown ? 1 : -1;
};

const collator = new Intl.Collator("en", { numeric: true });
const byLabel = (name: string, isDown: boolean) => (a: Row, b: Row) =>
  (isDown ? -1 : 1) * collator.compare(a.labels[name] ?? "", b.labels[name] ?? "");

function rowElement(row: Row, names: string[]): HTMLElement {
  return h("tr", {}, ...names.map((name) => h("td", {}, row.labels[name])), h("td", { class: "number" }, valueElement(row)));
}

function valueElement({ samples, histogram }: Row): Node | string {
  if (histogram) return histogramElement(histogram);
  if (samples.length === 1) return samples[0][1];
  const shown = samples
    .slice(-SAMPLES_MAX)
    .map(([at, value]) => h("div", {}, value, h("span", { class: "quiet" }, ` ${clock(at)}`)));
  const left = samples.length - shown.length;
  return h("div", {}, left > 0 && h("div", { class: "quiet" }, `${many(left, "sample")} before these`), ...shown);
}

/** Count, mean and quantiles, and the buckets as bars. */
function histogramElement(histogram: Histogram): HTMLElement {
  const { count, sum, buckets } = histogram;
  const most = Math.max(...buckets.map(([, , each]) => each));
  const facts = [
    ["count", plain(count)],
    ["mean", short(sum / count)],
    ...QUANTILES.map((share) => [`p${share * 100}`, short(quantile(histogram, share))]),
  ];
  const bars = buckets.map(([low, high, each]) => {
    const bar = h("i", { title: `${plain(each)} from ${short(low)} to ${short(high)}` });
    bar.style.height = `${Math.max(4, (100 * each) / most)}%`;
    return bar;
  });
  return h(
    "div",
    { class: "histogram" },
    h(
      "div",
      { class: "facts" },
      ...facts.map(([name, value]) => h("span", {}, h("span", { class: "quiet" }, `${name} `), value)),
    ),
    h("div", { class: "bars", role: "img", "aria-label": `${buckets.length} buckets` }, ...bars),
  );
}
