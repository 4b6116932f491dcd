import { h } from "./dom";

/** A table whose rows become cards on a phone. Text cells stay on one line; elements may wrap. */
export function listing<T>(rows: T[], columns: Record<string, (row: T) => string | HTMLElement>, ifEmpty: string): HTMLElement {
  if (rows.length === 0) return h("p", { class: "quiet" }, ifEmpty);
  const cell = (title: string, content: string | HTMLElement) =>
    h("td", { "data-label": typeof content === "string" && content !== "" && title }, content);
  return h(
    "table",
    { class: "rows listing" },
    h("thead", {}, h("tr", {}, ...Object.keys(columns).map((title) => h("th", { scope: "col" }, title)))),
    h("tbody", {}, ...rows.map((row) => h("tr", {}, ...Object.entries(columns).map(([title, of]) => cell(title, of(row)))))),
  );
}
