import { h } from "./dom";

/**
 * A table whose rows become cards on a phone. Text cells stay on one line; elements may wrap.
 * `keyOf` names a row for as long as it lives, so that a refresh finds it again.
 */
export function listing<T>(
  rows: T[],
  columns: Record<string, (row: T) => string | HTMLElement>,
  ifEmpty: string,
  keyOf?: (row: T) => string,
): HTMLElement {
  if (rows.length === 0) return h("p", { class: "quiet" }, ifEmpty);
  const cell = (title: string, content: string | HTMLElement) =>
    h("td", { "data-label": typeof content === "string" && content !== "" && title }, content);
  const line = (row: T) =>
    h("tr", { "data-key": keyOf?.(row) }, ...Object.entries(columns).map(([title, of]) => cell(title, of(row))));
  return h(
    "table",
    { class: "rows listing" },
    h("thead", {}, h("tr", {}, ...Object.keys(columns).map((title) => h("th", { scope: "col" }, title)))),
    h("tbody", {}, ...rows.map(line)),
  );
}
