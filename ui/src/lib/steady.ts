/**
 * Changes that come by themselves must not move what the user is about to click.
 *
 * A row is any element with a `data-key`. It is in use while the pointer is on it or the keyboard's focus is in it.
 */
import { type Child, h, keyOf, patchChildren } from "./dom";

const ROW = "[data-key]";

/** So many rows after one in use keep their order too, since the pointer may be on its way to them. */
const NEIGHBORS = 10;

/**
 * Like `update`, but a row in use keeps its place on the screen, and its list keeps its order. Rows of that list that have
 * ended stay, struck out, and new ones come after them, until the first refresh after the user has left.
 */
export function refresh(element: Element, ...children: Child[]): void {
  const used = rowsInUse();
  steadily(() => patchChildren(element, h("div", {}, ...children), (shown, wanted) => hold(used, shown, wanted)));
}

function rowsInUse(): Element[] {
  const pointed = [...document.querySelectorAll(`${ROW}:hover`)].at(-1);
  // After a click the focus is not visible, and must not hold a list that the pointer has left.
  const focused = document.querySelector(":focus-visible")?.closest(ROW);
  return [pointed, focused].filter((row) => row instanceof Element);
}

function hold(used: Element[], shown: ChildNode[], wanted: ChildNode[]): ChildNode[] {
  const isUsed = (child: ChildNode) => used.some((row) => child.contains(row));
  const last = shown.findLastIndex(isUsed);
  // What is around a list may change freely, unless the list itself would go, as when its last row has ended.
  if (last < 0 || (keyOf(shown[last]) === null && wanted.includes(shown[last]))) return wanted;
  const isWanted = new Set(wanted);
  const held = shown
    .slice(0, last + 1 + NEIGHBORS)
    .filter((child) => isWanted.has(child) || keyOf(child) !== null || isUsed(child));
  for (const child of held) if (!isWanted.has(child)) (child as Element).setAttribute("data-gone", "");
  return [...new Set([...held, ...wanted])];
}

function isInSight(row: Element): boolean {
  const { top, bottom } = row.getBoundingClientRect();
  return bottom > 0 && top < innerHeight;
}

/** Makes a change, and scrolls by as much as the row in use has moved. A page that is too short for that is padded meanwhile. */
export function steadily(change: () => void): void {
  const row = rowsInUse().find(isInSight);
  const before = row?.getBoundingClientRect().top ?? 0;
  change();
  unpad();
  if (!row?.isConnected) return;
  const moved = row.getBoundingClientRect().top - before;
  if (Math.abs(moved) < 0.5) return;
  const wanted = scrollY + moved;
  if (wanted < 0) document.body.style.setProperty("--padding", `${-wanted}px`);
  else document.body.style.minHeight = `${wanted + innerHeight}px`;
  scrollTo({ top: Math.max(0, wanted) });
}

export function unpad(): void {
  document.body.style.removeProperty("--padding");
  document.body.style.removeProperty("min-height");
}
