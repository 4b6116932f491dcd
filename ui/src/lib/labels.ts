import type { Labels } from "./api";
import { h } from "./dom";

const NAME = /^[a-zA-Z_:][a-zA-Z0-9_:]*$/;
const LABEL = /^[a-zA-Z_]\w*$/;

/** PromQL does not take these for the name of a metric, unless they are quoted. */
const KEYWORD = /^(inf|nan|atan2|bool|on|ignoring|group_left|group_right)$/i;

/** Characters that can't be seen or told from a space, and the replacement character, which PromQL takes for broken UTF-8. */
const UNSEEN = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\ufffd]/gu;

/** Label sets are plain objects, so `labels[name]` would find JavaScript's own `constructor` or `toString` in each. */
export const labelOf = (labels: Labels, name: string): string | undefined =>
  Object.hasOwn(labels, name) ? labels[name] : undefined;

/** A string of PromQL. Half of a surrogate pair has no UTF-8, so it becomes the replacement character. */
const quoted = (text: string): string =>
  JSON.stringify(text.replace(/\p{Cs}/gu, "\ufffd")).replace(UNSEEN, (character) => {
    const digits = character.codePointAt(0)!.toString(16);
    return digits.length > 4 ? `\\U${digits.padStart(8, "0")}` : `\\u${digits.padStart(4, "0")}`;
  });

/** A name or value as it is, or quoted if some of it could not be seen. */
export const legible = (text: string): string => (/^$|^ | $| {2}/.test(text) || text.search(UNSEEN) >= 0 ? quoted(text) : text);

/** A label set as PromQL has it, so that it can be pasted into a query. */
export function seriesText(labels: Labels): string {
  const { __name__: name = "", ...others } = labels;
  const isPlain = name === "" || (NAME.test(name) && !KEYWORD.test(name));
  const pairs = Object.entries(others).map(([key, value]) => `${LABEL.test(key) ? key : quoted(key)}=${quoted(value)}`);
  if (!isPlain) pairs.unshift(quoted(name));
  return (isPlain ? name : "") + (pairs.length > 0 || name === "" ? `{${pairs.join(", ")}}` : "");
}

/** What all have in common, and the names of labels that tell them apart. */
export function compare(all: Labels[]): { common: Labels; names: string[] } {
  if (all.length <= 1) return { common: {}, names: Object.keys(all[0] ?? {}) };
  const shared = Object.entries(all[0]).filter(([name, value]) => all.every((labels) => labelOf(labels, name) === value));
  const names = new Set(all.flatMap((labels) => Object.keys(labels)));
  for (const [name] of shared) names.delete(name);
  return { common: Object.fromEntries(shared), names: [...names].sort() };
}

/** A label set to read: the name stands out, and so do the values. */
export function seriesElement(labels: Labels, names = Object.keys(labels)): HTMLElement {
  const shown = h("span", { class: "series" });
  if (names.includes("__name__") && labels.__name__) shown.append(h("b", {}, legible(labels.__name__)), " ");
  for (const name of names) {
    const value = labelOf(labels, name);
    if (name === "__name__" || value === undefined) continue;
    shown.append(h("span", { class: "label" }, `${legible(name)}=`, h("i", {}, legible(value))), " ");
  }
  if (!shown.hasChildNodes()) shown.append(Object.keys(labels).length === 0 ? "{}" : seriesText(labels));
  return shown;
}
