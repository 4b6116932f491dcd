/** The theme and the time zone, which the browser keeps. */
import { byId } from "./lib/dom";
import { showUtc } from "./lib/format";

function stored(key: string): string | null {
  try {
    return localStorage.getItem(`raft-tsdb.${key}`);
  } catch {
    return null; // a browser that keeps nothing
  }
}

function store(key: string, value: string): void {
  try {
    localStorage.setItem(`raft-tsdb.${key}`, value);
  } catch {
    // as above
  }
}

function choice(id: string, apply: (value: string) => void, changed: () => void): void {
  const select = byId(id) as HTMLSelectElement;
  select.value = stored(id) ?? select.options[0].value;
  apply(select.value);
  select.addEventListener("change", () => {
    store(id, select.value);
    apply(select.value);
    changed();
  });
}

export function offerLooks(changed: () => void): void {
  choice("theme", (theme) => document.documentElement.setAttribute("data-theme", theme), changed);
  choice("zone", (zone) => showUtc(zone === "utc"), changed);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", changed);
}
