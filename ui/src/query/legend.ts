/** The series of a graph: which color each has, its values, and what is hidden. */
import { button, growing, h, put } from "../lib/dom";
import { clock, commonFormat, many, plain } from "../lib/format";
import { compare, seriesElement, seriesText } from "../lib/labels";
import type { Curves } from "./answers";
import { valuesOf } from "./graph";

export interface Listener {
  chosen(hidden: Set<number>): void;
  stressed(curve: number | null): void;
}

type Column = "last" | "low" | "high";

interface Extent {
  /** Where the newest value is. */
  last: number;
  low: number;
  high: number;
}

function extent(values: Float64Array): Extent {
  let [last, low, high] = [-1, NaN, NaN];
  for (let place = 0; place < values.length; place++) {
    const value = values[place];
    if (Number.isNaN(value)) continue;
    last = place;
    if (!(value >= low)) low = value;
    if (!(value <= high)) high = value;
  }
  return { last, low, high };
}

export class Legend {
  readonly element = h("div", { class: "legend" });
  private cells = new Map<number, HTMLElement>();
  private buttons = new Map<number, HTMLElement>();
  private extents: Extent[] = [];
  private format = plain;
  private answer: Curves | null = null;
  private readonly newest = button("", () => this.sort("last"));
  private readonly heads: Record<Column, HTMLElement> = {
    last: h("th", { class: "number", scope: "col" }, this.newest),
    low: h(
      "th",
      { class: "number extra", scope: "col" },
      button("Min", () => this.sort("low")),
    ),
    high: h(
      "th",
      { class: "number extra", scope: "col" },
      button("Max", () => this.sort("high")),
    ),
  };
  private sorted: { by: Column; isDown: boolean } | null = null;
  private list = () => {}; // makes the rows anew
  private hidden = new Set<number>();
  private readonly hiddenKeys = new Set<string>();
  private place: number | null = null;

  constructor(private readonly listener: Listener) {}

  /** What was hidden belongs to another query. */
  forget(): void {
    this.hiddenKeys.clear();
    this.sorted = null;
  }

  /** Returns what is not hidden: a series stays so when the same is asked again. */
  show(answer: Curves, colors: string[], drawn: number[]): number[] {
    this.answer = answer;
    this.hidden = new Set(drawn.filter((curve) => this.hiddenKeys.has(seriesText(answer.curves[curve].labels))));
    if (this.hidden.size === drawn.length) this.hidden.clear();
    this.place = null;
    this.extents = [];
    for (const curve of drawn) this.extents[curve] = extent(valuesOf(answer, curve));
    this.format = commonFormat(this.extents.flatMap(({ last, low, high }, curve) => [valuesOf(answer, curve)[last], low, high]));
    const { common, names } = compare(answer.curves.map((curve) => curve.labels));
    const body = h("tbody");
    const isCommon = Object.keys(common).length > 0;
    put(
      this.element,
      isCommon && h("p", { class: "common" }, h("span", { class: "quiet" }, "Common labels: "), seriesElement(common)),
      h(
        "table",
        {},
        h(
          "thead",
          {},
          h(
            "tr",
            {},
            h("th", { scope: "col" }, h("span", { class: "unseen" }, "Shown")),
            h("th", { scope: "col" }, many(drawn.length, "series", "series")),
            ...Object.values(this.heads),
          ),
        ),
        body,
      ),
    );
    this.head();
    this.list = () => {
      this.cells = new Map();
      this.buttons = new Map();
      const order = this.order(drawn);
      growing(order.length, (row) => this.row(order[row], drawn, colors[order[row]], names), body);
    };
    this.list();
    return drawn.filter((curve) => !this.hidden.has(curve));
  }

  private sort(by: Column): void {
    this.sorted = { by, isDown: this.sorted?.by === by ? !this.sorted.isDown : true };
    this.list();
  }

  private order(drawn: number[]): number[] {
    const { sorted, extents } = this;
    for (const [name, head] of Object.entries(this.heads)) {
      head.setAttribute("aria-sort", name !== sorted?.by ? "none" : sorted.isDown ? "descending" : "ascending");
    }
    if (!sorted) return drawn;
    const value = (curve: number) => {
      const { last, low, high } = extents[curve];
      return sorted.by === "last" ? (valuesOf(this.answer!, curve)[last] ?? NaN) : sorted.by === "low" ? low : high;
    };
    const there = drawn.filter((curve) => !Number.isNaN(value(curve)));
    there.sort((a, b) => (value(a) < value(b) === sorted.isDown ? 1 : -1) * Number(value(a) !== value(b)));
    return [...there, ...drawn.filter((curve) => Number.isNaN(value(curve)))];
  }

  private row(curve: number, drawn: number[], color: string, names: string[]): Element {
    const { labels } = this.answer!.curves[curve];
    const swatch = button("", () => this.toggle(curve), {
      class: "swatch",
      "aria-pressed": String(!this.hidden.has(curve)),
      "aria-label": `Show ${seriesText(labels)}`,
      title: "Hide or show",
    });
    swatch.style.color = color;
    const name = button(
      seriesElement(labels, names),
      (event) => (event.ctrlKey || event.metaKey ? this.toggle(curve) : this.isolate(curve, drawn)),
      {
        class: "name",
        title: `${seriesText(labels)}\n\nClick: only this one, or all again. Ctrl: hide or show.`,
      },
    );
    const cell = h("td", { class: "number" });
    this.cells.set(curve, cell);
    this.buttons.set(curve, swatch);
    this.fill(curve);
    const { low, high } = this.extents[curve];
    const row = h(
      "tr",
      { onpointerenter: () => this.listener.stressed(curve), onpointerleave: () => this.listener.stressed(null) },
      h("td", {}, swatch),
      h("td", {}, name),
      cell,
      h("td", { class: "number extra", title: plain(low) }, Number.isNaN(low) ? "" : this.format(low)),
      h("td", { class: "number extra", title: plain(high) }, Number.isNaN(high) ? "" : this.format(high)),
    );
    row.classList.toggle("off", this.hidden.has(curve));
    return row;
  }

  private toggle(curve: number): void {
    if (!this.hidden.delete(curve)) this.hidden.add(curve);
    this.changed();
  }

  private isolate(curve: number, drawn: number[]): void {
    const isAlone = !this.hidden.has(curve) && this.hidden.size === drawn.length - 1;
    this.hidden = new Set(isAlone ? [] : drawn.filter((each) => each !== curve));
    this.changed();
  }

  private changed(): void {
    for (const [curve, swatch] of this.buttons) {
      swatch.setAttribute("aria-pressed", String(!this.hidden.has(curve)));
      swatch.closest("tr")!.classList.toggle("off", this.hidden.has(curve));
    }
    this.hiddenKeys.clear();
    for (const curve of this.hidden) this.hiddenKeys.add(seriesText(this.answer!.curves[curve].labels));
    this.listener.chosen(this.hidden);
  }

  /** Shows the values of a time, or the newest. */
  at(place: number | null): void {
    if (place === this.place || !this.answer || this.cells.size === 0) return;
    this.place = place;
    this.head();
    for (const curve of this.cells.keys()) this.fill(curve);
  }

  private head(): void {
    const { grid } = this.answer!;
    this.newest.textContent = this.place === null ? "Last" : clock(grid.start + this.place * grid.step);
  }

  private fill(curve: number): void {
    const answer = this.answer!;
    const place = this.place ?? this.extents[curve].last;
    const value = place < 0 ? NaN : valuesOf(answer, curve)[place];
    const isNothing = Number.isNaN(value) && !answer.curves[curve].nans.includes(place);
    const isOver = this.place === null && place >= 0 && place < answer.grid.size - 1; // the series ended before
    const ended = isOver && h("span", { class: "quiet" }, `${clock(answer.grid.start + place * answer.grid.step)} `);
    const cell = this.cells.get(curve)!;
    cell.title = isNothing ? "" : plain(value);
    put(cell, ended, isNothing ? "–" : this.format(value));
  }
}
