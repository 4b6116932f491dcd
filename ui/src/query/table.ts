/** An answer at one time: a column for each label that tells the series apart, sorted by any. */

import { toNumber } from "../lib/api";
import { h, update } from "../lib/dom";
import { clock, many } from "../lib/format";
import { compare, labelOf, legible, seriesText } from "../lib/labels";
import type { Row, Rows } from "./answers";
import { histogramElement } from "./histogram";
import { commonLabels, nothing, type Order, sortingHead } from "./parts";
import { byNumber, RowList } from "./rows";

const FILTER_FROM = 15; // rows that one does not see at once
const SAMPLES_MAX = 50; // of a range selector, in one cell
const VALUE = null; // the column that is no label

type Column = string | typeof VALUE;
type Entry = Row & { key: string };

export class Table {
  private readonly common = h("div");
  private readonly search = h("input", {
    type: "search",
    placeholder: "Filter",
    "aria-label": "Filter the series",
    oninput: () => this.rows.show(this.chosen()),
  });
  private readonly found = h("span", { class: "quiet", role: "status" });
  private readonly head = h("thead");
  private readonly rows = new RowList<Entry>((entry, isGone) => this.row(entry, isGone));
  private readonly scrolled = h(
    "div",
    { class: "scrolled", role: "region", "aria-label": "Result", tabindex: 0 },
    h("table", {}, this.head, this.rows.element),
  );
  private readonly empty = nothing(
    "No data at this time.",
    "Only a series with a recent sample counts: Graph shows earlier ones.",
  );
  readonly element = h(
    "div",
    { class: "table" },
    h("div", { class: "above" }, this.common, this.search, this.found),
    this.scrolled,
    this.empty,
  );
  private entries: Entry[] = [];
  private names: string[] = [];
  private order: Order<Column> | null = null;

  /** Filter and order belong to another query. */
  forget(): void {
    this.search.value = "";
    this.search.hidden = true;
    this.order = null;
    this.rows.show([]);
  }

  show({ rows }: Rows): void {
    const { common, names } = compare(rows.map((row) => row.labels));
    this.entries = rows.map((row) => ({ ...row, key: seriesText(row.labels) }));
    this.names = names;
    if (rows.length >= FILTER_FROM) this.search.hidden = false; // it stays when there are fewer again, since it may be in use
    this.scrolled.hidden = rows.length === 0;
    this.empty.hidden = rows.length > 0;
    update(this.common, commonLabels(common));
    this.showHead();
    this.rows.refresh(this.chosen());
  }

  private showHead(): void {
    const head = (text: string, by: Column, kind?: string) => sortingHead(text, by, this.order, () => this.sort(by), kind);
    const title = (name: string) => (name === "__name__" && !this.names.includes("metric") ? "metric" : legible(name));
    update(this.head, h("tr", {}, ...this.names.map((name) => head(title(name), name)), head("Value", VALUE, "number")));
  }

  private sort(by: Column): void {
    this.order = { by, isDown: this.order?.by === by ? !this.order.isDown : by === VALUE };
    this.showHead();
    this.rows.show(this.chosen());
  }

  /** Filters and sorts, and says how many are left. */
  private chosen(): Entry[] {
    const words = this.search.value.toLowerCase().match(/\S+/g) ?? [];
    const chosen = this.entries.filter(({ key, labels }) => {
      if (words.length === 0) return true;
      const text = [key, ...Object.entries(labels).map((pair) => pair.join("="))].join(" ").toLowerCase();
      return words.every((word) => text.includes(word));
    });
    update(this.found, words.length > 0 && `${many(chosen.length, "series", "series")} of ${this.entries.length}`);
    return this.order ? chosen.sort(comparing(this.order)) : chosen;
  }

  private row(entry: Entry, isGone: boolean): HTMLElement {
    const values = this.names.map((name) => labelOf(entry.labels, name));
    return h(
      "tr",
      {},
      ...values.map((value) => h("td", {}, value !== undefined && legible(value))),
      h("td", { class: "number" }, isGone ? "gone" : valueElement(entry)),
    );
  }
}

const height = (row: Row) => (row.histogram ? row.histogram.count : toNumber(row.samples.at(-1)?.[1] ?? "NaN"));
const collator = new Intl.Collator("en", { numeric: true });

const comparing =
  ({ by, isDown }: Order<Column>) =>
  (a: Row, b: Row) =>
    by === VALUE
      ? byNumber(height(a), height(b), isDown)
      : (isDown ? -1 : 1) * collator.compare(labelOf(a.labels, by) ?? "", labelOf(b.labels, by) ?? "");

function valueElement({ samples, histogram }: Row): Node | string {
  if (histogram) return histogramElement(histogram);
  if (samples.length === 1) return samples[0][1];
  const shown = samples
    .slice(-SAMPLES_MAX)
    .map(([at, value]) => h("div", {}, value, h("span", { class: "quiet" }, ` ${clock(at)}`)));
  const left = samples.length - shown.length;
  return h("div", {}, left > 0 && h("div", { class: "quiet" }, `${many(left, "sample")} before these`), ...shown);
}
