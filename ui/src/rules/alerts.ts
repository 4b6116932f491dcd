/** The table of active alerts. */
import { toNumber } from "../lib/api";
import { type Child, h } from "../lib/dom";
import { plain, roughly, short, time } from "../lib/format";
import { seriesElement } from "../lib/labels";
import type { Alert } from "./groups";

export const MOODS: Record<string, string> = { firing: "bad", pending: "warn", failing: "bad" };

export const ago = (at: string): string => roughly(Math.max(0, Date.now() - Date.parse(at)) / 1000);

export const table = (head: string[], rows: HTMLElement[]): HTMLElement =>
  h(
    "div",
    { class: "rows" },
    h("table", {}, h("thead", {}, h("tr", {}, ...head.map((name) => h("th", {}, name)))), h("tbody", {}, ...rows)),
  );

/** Those that fire come first, and of them the newest. */
export const alertTable = (alerts: Alert[]): HTMLElement =>
  table(
    ["State", "Alert", "Active for", "Value"],
    alerts.toSorted((a, b) => a.state.localeCompare(b.state) || Date.parse(b.activeAt) - Date.parse(a.activeAt)).map(row),
  );

function row({ labels, annotations, state, activeAt, value }: Alert): HTMLElement {
  const { alertname, ...others } = labels;
  const notes = Object.entries(annotations).toSorted(([a], [b]) => Number(b === "summary") - Number(a === "summary"));
  const [rounded, exact] = [short(toNumber(value)), plain(toNumber(value))];
  return h(
    "tr",
    { "data-key": JSON.stringify(labels) },
    h("td", { class: MOODS[state] ?? null }, state),
    h(
      "td",
      {},
      h("b", {}, alertname),
      " ",
      Object.keys(others).length > 0 && seriesElement(others),
      ...notes.map(([name, text]) => h("p", {}, h("span", { class: "quiet" }, `${name}: `), ...withLinks(text))),
    ),
    h(
      "td",
      { "data-label": "Active for" },
      ago(activeAt),
      h("p", { class: "quiet" }, `since ${time(Date.parse(activeAt) / 1000)}`),
    ),
    h("td", { "data-label": "Value" }, rounded, exact !== rounded && h("p", { class: "quiet" }, exact)),
  );
}

/**
 * Only these two schemes, since an annotation may quote a label that any sender can set.
 * Brackets belong to an address only in pairs, and it does not end with a sentence's punctuation.
 */
const ADDRESS = /\b(https?:\/\/(?:[^\s<>"()[\]]|\([^\s<>"()]*\)|\[[^\s<>"[\]]*\])+(?<![.,;:!?'`]))/i;

export const splitAtAddresses = (text: string): string[] => text.split(ADDRESS);

const withLinks = (text: string): Child[] =>
  splitAtAddresses(text).map((part, place) => (place % 2 ? h("a", { href: part, rel: "noreferrer" }, part) : part));
