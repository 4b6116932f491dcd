/** The series of a graph: which color each has, its values, and what is hidden. */
import type { Labels } from "../lib/api";
import { button, type Child, h, update } from "../lib/dom";
import { clock, commonFormat, many, plain } from "../lib/format";
import { seriesElement, seriesText } from "../lib/labels";
import { type Curves, sampleOf, timeAt, valuesOf } from "./answers";
import { commonLabels, nothing, type Order, sortingHead } from "./parts";
import { byNumber, RowList } from "./rows";

export interface Listener {
  /** Curves were hidden or shown. */
  chosen(): void;
  stressed(curve: number | null): void;
}

type Column = "last" | "low" | "high";

interface Entry extends Record<Column, number> {
  key: string;
  curve: number;
  labels: Labels;
  color: string;
  lastPlace: number;
}

function entryOf(answer: Curves, curve: number, color: string): Entry {
  const { labels, nans } = answer.curves[curve];
  const values = valuesOf(answer, curve);
  let [lastPlace, low, high] = [nans.at(-1) ?? -1, NaN, NaN];
  for (let place = 0; place < values.length; place++) {
    const value = values[place];
    if (Number.isNaN(value)) continue;
    if (place > lastPlace) lastPlace = place;
    if (!(value >= low)) low = value;
    if (!(value <= high)) high = value;
  }
  return { key: seriesText(labels), curve, labels, color, lastPlace, last: values[lastPlace] ?? NaN, low, high };
}

export class Legend {
  private readonly above = h("div");
  private readonly head = h("thead");
  private readonly rows = new RowList<Entry>((entry, isGone) => this.row(entry, isGone));
  private readonly signs = h("p", { class: "signs quiet" }, "▲ marks +Inf and ▼ marks -Inf. NaN leaves a gap.");
  private readonly table = h("table", {}, this.head, this.rows.element);
  readonly element = h("div", { class: "legend" }, this.above, this.table, this.signs);
  private answer: Curves | null = null;
  private entries: Entry[] = [];
  private names: string[] = [];
  private format = plain;
  private order: Order<Column> | null = null;
  private hidden = new Set<string>();
  private stressedKey: string | null = null;
  private place: number | null = null;

  constructor(private readonly listener: Listener) {}

  /** The curves that are not hidden. A series stays hidden when the same is asked again. */
  get shown(): number[] {
    return this.entries.filter(({ key }) => !this.hidden.has(key)).map(({ curve }) => curve);
  }

  /** The curve whose row is pointed at. */
  get stressed(): number | null {
    return this.entries.find(({ key }) => key === this.stressedKey)?.curve ?? null;
  }

  /** What was hidden and sorted belongs to another query. */
  forget(): void {
    this.hidden.clear();
    this.order = null;
    this.stressedKey = null;
    this.rows.show([]);
  }

  show(answer: Curves, drawn: number[], colors: string[], { common, names }: { common: Labels; names: string[] }): void {
    this.answer = answer;
    this.names = names;
    this.place = null;
    this.entries = drawn.map((curve) => entryOf(answer, curve, colors[curve]));
    const extremes = this.entries.flatMap(({ last, low, high }) => [last, low, high]);
    this.format = commonFormat(extremes);
    this.table.hidden = drawn.length === 0;
    this.signs.hidden = extremes.every(Number.isFinite) && drawn.every((curve) => answer.curves[curve].nans.length === 0);
    update(
      this.above,
      drawn.length > 0 ? commonLabels(common) : nothing("No data in this time range.", "Try a longer range or another end."),
    );
    this.showHead();
    this.rows.refresh(this.sorted());
  }

  /** Shows the values of a time, or the newest. It follows the pointer, so it touches nothing else. */
  at(place: number | null): void {
    if (place === this.place) return;
    this.place = place;
    this.showHead();
    this.rows.each((entry, row) => {
      const { title, content } = this.reading(entry);
      row.cells[2].title = title;
      update(row.cells[2], ...content);
    });
  }

  private showHead(): void {
    const head = (text: string, by: Column, kind: string) => sortingHead(text, by, this.order, () => this.sort(by), kind);
    update(
      this.head,
      h(
        "tr",
        {},
        h("th", { scope: "col" }, h("span", { class: "unseen" }, "Shown")),
        h("th", { scope: "col" }, many(this.entries.length, "series", "series")),
        head(this.place === null ? "Last" : clock(timeAt(this.answer!.grid, this.place)), "last", "number"),
        head("Min", "low", "number extra"),
        head("Max", "high", "number extra"),
      ),
    );
  }

  private sort(by: Column): void {
    this.order = { by, isDown: this.order?.by === by ? !this.order.isDown : true };
    this.showHead();
    this.rows.show(this.sorted());
  }

  private sorted(): Entry[] {
    const { order, entries } = this;
    return order ? entries.toSorted((a, b) => byNumber(a[order.by], b[order.by], order.isDown)) : entries;
  }

  private row(entry: Entry, isGone: boolean): HTMLElement {
    const { key } = entry;
    const swatch = button("", () => this.toggle(key), {
      class: "swatch",
      "aria-pressed": String(!this.hidden.has(key)),
      "aria-label": `Show ${key}`,
      title: "Hide or show",
    });
    swatch.style.color = entry.color;
    const name = button(
      seriesElement(entry.labels, this.names),
      (event) => (event.ctrlKey || event.metaKey || isGone ? this.toggle(key) : this.isolate(key)),
      { class: "name", title: `${key}\n\nClick: only this one, or all again. Ctrl: hide or show.` },
    );
    const { title, content } = isGone ? { title: "Not in the newest answer", content: ["gone"] } : this.reading(entry);
    return h(
      "tr",
      {
        class: this.hidden.has(key) && "off",
        onpointerenter: () => this.stress(key),
        onpointerleave: () => this.stress(null),
        onfocusin: ({ target }: FocusEvent) => (target as Element).matches(":focus-visible") && this.stress(key),
        onfocusout: () => this.stressedKey === key && this.stress(null),
      },
      h("td", {}, swatch),
      h("td", {}, name),
      h("td", { class: "number", title }, ...content),
      ...[entry.low, entry.high].map((value) => h("td", { class: "number extra", title: plain(value) }, this.format(value))),
    );
  }

  /** The value that is pointed at, or the last one, with its time if the series has ended. */
  private reading({ curve, lastPlace }: Entry): { title: string; content: Child[] } {
    const answer = this.answer!;
    const value = sampleOf(answer, curve, this.place ?? lastPlace);
    if (value === null) return { title: "", content: ["–"] };
    const hasEnded = this.place === null && lastPlace < answer.grid.size - 1;
    const ended = hasEnded && h("span", { class: "quiet" }, `${clock(timeAt(answer.grid, lastPlace))} `);
    return { title: plain(value), content: [ended, this.format(value)] };
  }

  private stress(key: string | null): void {
    this.stressedKey = key;
    this.listener.stressed(this.stressed);
  }

  private toggle(key: string): void {
    if (!this.hidden.delete(key)) this.hidden.add(key);
    this.changed();
  }

  private isolate(key: string): void {
    const isAlone = !this.hidden.has(key) && this.shown.length === 1;
    this.hidden = new Set(isAlone ? [] : this.entries.map((entry) => entry.key).filter((each) => each !== key));
    this.changed();
  }

  private changed(): void {
    this.rows.draw();
    this.listener.chosen();
  }
}
