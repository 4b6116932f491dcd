/** The table of all metrics. Its order changes only when the user searches, sorts or counts again. */
import { button, h, update } from "../lib/dom";
import { count, duration, many } from "../lib/format";
import type { Inventory, Metric } from "./inventory";
import { coverage, lastRead } from "./reads";

const COLUMNS = {
  name: (metric: Metric) => metric.name,
  type: (metric: Metric) => metric.type,
  series: (metric: Metric) => metric.series ?? 0,
  grown: (metric: Metric) => metric.grown ?? 0,
  read: ({ use }: Metric) => (use?.unread ? -1 : (use?.lastReadMs ?? 0)),
};

type Column = keyof typeof COLUMNS;

const ROWS_AT_ONCE = 200;

const compare = (a: string | number, b: string | number): number =>
  typeof a === "string" ? a.localeCompare(String(b)) : a - Number(b);

export class MetricList {
  private readonly search = h("input", {
    type: "search",
    placeholder: "Search names and help",
    "aria-label": "Search metrics",
    oninput: () => this.arrange(),
  });
  private readonly tools = h("span", { class: "above" });
  private readonly table = h("div");
  readonly element = h("div", { class: "listed" }, h("div", { class: "above" }, this.search, this.tools), this.table);
  private inventory: Inventory | null = null;
  private found: Metric[] = [];
  private sorted: { by: Column; isDown: boolean } = { by: "series", isDown: true };
  private isUnreadOnly = false;
  private rowsShown = ROWS_AT_ONCE;
  private opened: string | undefined;

  constructor(private readonly countAgain: () => void) {}

  show(inventory: Inventory): void {
    this.inventory = inventory;
    this.arrange();
  }

  /** Marks the metric whose details are open. When they close, its link gets the focus back. */
  mark(metric: string | undefined): void {
    if (metric === undefined) this.table.querySelector<HTMLElement>("a[aria-current]")?.focus();
    this.opened = metric;
    this.draw();
  }

  private sort(by: Column): void {
    this.sorted = { by, isDown: this.sorted.by === by ? !this.sorted.isDown : by === "series" || by === "grown" };
    this.arrange();
  }

  private arrange(): void {
    const words = this.search.value.toLowerCase().split(/\s+/);
    const { by, isDown } = this.sorted;
    this.found = (this.inventory?.metrics ?? [])
      .filter(({ use }) => !this.isUnreadOnly || use?.unread)
      .filter(({ name, help }) => words.every((word) => `${name} ${help}`.toLowerCase().includes(word)))
      .sort((a, b) => (isDown ? -1 : 1) * compare(COLUMNS[by](a), COLUMNS[by](b)) || compare(a.name, b.name));
    this.draw();
  }

  /** Shows the newest figures, in the order that the rows have. */
  draw(): void {
    const { inventory, found } = this;
    if (!inventory) return;
    const all = many(inventory.metrics.length, "metric");
    const toggleUnread = () => {
      this.isUnreadOnly = !this.isUnreadOnly;
      this.arrange();
    };
    const more = () => {
      const first = this.rowsShown;
      this.rowsShown += ROWS_AT_ONCE;
      this.draw();
      this.table.querySelectorAll<HTMLElement>("tbody a")[first]?.focus({ preventScroll: true });
    };
    update(
      this.tools,
      button("Only unread", toggleUnread, { class: "toggle", "aria-pressed": String(this.isUnreadOnly) }),
      button("Count again", this.countAgain),
      h(
        "span",
        { class: "quiet", role: "status" },
        found.length === inventory.metrics.length ? all : `${count(found.length)} of ${all}`,
      ),
    );
    update(
      this.table,
      coverage(inventory),
      inventory.isPartial && h("p", { class: "warning" }, "There are more metrics than these. The largest are all listed."),
      h(
        "table",
        { "data-key": "table" },
        h("thead", {}, this.heads(inventory)),
        h("tbody", {}, ...found.slice(0, this.rowsShown).map((metric) => row(metric, metric.name === this.opened))),
      ),
      found.length === 0 &&
        h(
          "p",
          { class: "quiet" },
          inventory.metrics.length === 0
            ? "Nothing is stored yet."
            : this.isUnreadOnly
              ? "No such metric is known to be unread."
              : "No metric matches.",
        ),
      found.length > this.rowsShown && h("p", {}, button("Show more", more)),
    );
  }

  private heads({ growthSeconds }: Inventory): HTMLElement {
    const { by, isDown } = this.sorted;
    const head = (column: Column, text: string, style: string) =>
      h(
        "th",
        { scope: "col", class: style, "aria-sort": column !== by ? "none" : isDown ? "descending" : "ascending" },
        button(text, () => this.sort(column)),
      );
    return h(
      "tr",
      {},
      head("name", "Metric", "name"),
      head("type", "Type", "type extra"),
      head("series", "Series", "number"),
      head("grown", `In ${duration(growthSeconds)}`, "number"),
      head("read", "Last read", "read"),
      h("th", { scope: "col", class: "help extra" }, "Help"),
    );
  }
}

function row({ name, type, help, series, isDeleted, use, grown }: Metric, isOpen: boolean): HTMLElement {
  const change = grown === null ? "" : grown > 0 ? `+${count(grown)}` : grown < 0 ? `−${count(-grown)}` : "0";
  return h(
    "tr",
    { "data-key": `metric ${name}` },
    h("td", { class: "name" }, h("a", { href: `#metrics/${encodeURIComponent(name)}`, "aria-current": isOpen && "true" }, name)),
    h("td", { class: "type extra" }, type),
    h("td", { class: `number${isDeleted ? " quiet" : ""}` }, isDeleted ? "deleted" : series !== null && count(series)),
    h("td", { class: `number${grown ? "" : " quiet"}` }, change),
    h("td", { class: `read ${use?.unread ? "warn" : "quiet"}` }, lastRead(use)),
    h("td", { class: "help extra" }, help),
  );
}
