/**
 * The rows of a result, which stay where they are while somebody is busy with them. Only the first are on the page, so `refresh`
 * of lib/steady.ts would take a row that is sorted further down for one that is gone.
 */
import { h, update } from "../lib/dom";

const AT_ONCE = 100; // ten thousand would stop the page

/** Orders numbers. NaN comes last, in either direction. */
export function byNumber(a: number, b: number, isDown: boolean): number {
  if (Number.isNaN(a) || Number.isNaN(b)) return Number(Number.isNaN(a)) - Number(Number.isNaN(b));
  return a === b ? 0 : a < b === isDown ? 1 : -1;
}

export class RowList<T extends { key: string }> {
  readonly element = h("tbody", { onpointerleave: () => this.listed !== this.wanted && !this.isSelected && this.settle() });
  private wanted: T[] = [];
  private listed: T[] = [];
  private gone = new Set<T>();
  private limit = AT_ONCE;
  private readonly watcher = new IntersectionObserver((entries) => entries.some((each) => each.isIntersecting) && this.grow(), {
    rootMargin: "600px",
  });

  constructor(private readonly make: (item: T, isGone: boolean) => HTMLElement) {}

  /** Shows other rows, or another order, because the user has asked for it. */
  show(items: T[]): void {
    this.wanted = items;
    this.limit = AT_ONCE;
    this.settle();
  }

  /**
   * Shows a newer answer. Under the pointer or a selection, rows get their new values but keep their places: new ones come
   * last, and those that are gone stay as such.
   */
  refresh(items: T[]): void {
    this.wanted = items;
    if (!this.element.matches(":hover") && !this.isSelected) {
      this.settle();
      return;
    }
    const fresh = new Map(items.map((item) => [item.key, item]));
    const held = this.listed.slice(0, this.limit);
    const heldKeys = new Set(held.map(({ key }) => key));
    this.gone = new Set(held.filter(({ key }) => !fresh.has(key)));
    this.listed = [...held.map((item) => fresh.get(item.key) ?? item), ...items.filter(({ key }) => !heldKeys.has(key))];
    this.draw();
  }

  /** Visits the rows on the page, except those that are gone. */
  each(visit: (item: T, row: HTMLTableRowElement) => void): void {
    [...this.element.rows].forEach((row, place) => {
      if (!this.gone.has(this.listed[place])) visit(this.listed[place], row);
    });
  }

  draw(): void {
    update(this.element, ...this.rows(0));
    this.watch();
  }

  private get isSelected(): boolean {
    const selection = getSelection();
    return selection !== null && !selection.isCollapsed && selection.containsNode(this.element, true);
  }

  private settle(): void {
    this.listed = this.wanted;
    this.gone.clear();
    this.draw();
  }

  private rows(from: number): HTMLElement[] {
    return this.listed.slice(from, this.limit).map((item) => {
      const row = this.make(item, this.gone.has(item));
      row.dataset.key = item.key;
      row.toggleAttribute("data-gone", this.gone.has(item));
      return row;
    });
  }

  private grow(): void {
    this.limit += AT_ONCE;
    this.element.append(...this.rows(this.limit - AT_ONCE));
    this.watch();
  }

  private watch(): void {
    this.watcher.disconnect();
    if (this.listed.length > this.limit) this.watcher.observe(this.element.lastElementChild!);
  }
}
