/** Queries that were run in this browser, the newest first. */
import { button, h, put } from "../lib/dom";
import { icon } from "../lib/icons";

const KEY = "raft-tsdb.history";
const KEPT = 100;

export function past(): string[] {
  try {
    return JSON.parse(localStorage.getItem(KEY) ?? "[]");
  } catch {
    return [];
  }
}

export function remember(expression: string): void {
  try {
    const all = [expression, ...past().filter((each) => each !== expression)];
    localStorage.setItem(KEY, JSON.stringify(all.slice(0, KEPT)));
  } catch {
    // a browser that keeps nothing
  }
}

/** A button with the list below it. */
export function historyButton(choose: (expression: string) => void): HTMLElement {
  const list = h("ul");
  const search = h("input", {
    type: "search",
    placeholder: "Search",
    "aria-label": "Search earlier queries",
    oninput: () => fill(),
  });
  const menu = h("div", { class: "menu", popover: "auto", role: "dialog", "aria-label": "Earlier queries" }, search, list);
  const fill = () => {
    const found = past().filter((each) => each.toLowerCase().includes(search.value.toLowerCase()));
    const take = (expression: string) => () => {
      menu.hidePopover();
      choose(expression);
    };
    put(list, ...found.map((each) => h("li", {}, button(each, take(each)))));
    if (found.length === 0) put(list, h("li", { class: "quiet" }, "None"));
  };
  const opener = button(icon("clock"), () => menu.togglePopover(), {
    class: "sign",
    "aria-label": "Earlier queries",
    title: "Earlier queries",
  });
  menu.addEventListener("toggle", (event) => {
    if ((event as ToggleEvent).newState !== "open") return;
    search.value = "";
    fill();
    const { bottom, right } = opener.getBoundingClientRect();
    menu.style.top = `${bottom + 4}px`;
    menu.style.left = `${Math.max(8, right - menu.offsetWidth)}px`;
    search.focus();
  });
  return h("span", {}, opener, menu);
}
