/** Elements made by calls, since the page is small enough to do without a framework. */

export type Child = Node | string | number | null | undefined | false;
type Attribute = string | number | boolean | null | undefined | ((event: never) => void);

/** The listeners of each element, by attribute. They are looked up at each event, so that an update can exchange them. */
const listeners = new WeakMap<EventTarget, Record<string, Attribute>>();

function dispatch(event: Event): void {
  (listeners.get(event.currentTarget!)?.[`on${event.type}`] as EventListener | undefined)?.(event);
}

function listen(element: Element, all: Record<string, Attribute>): void {
  listeners.set(element, all);
  for (const name of Object.keys(all)) element.addEventListener(name.slice(2), dispatch);
}

function fill<E extends Element>(element: E, attributes: Record<string, Attribute>, children: Child[]): E {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") listen(element, { ...listeners.get(element), [name]: value });
    else if (value === true) element.setAttribute(name, "");
    else if (value !== false && value !== null && value !== undefined) element.setAttribute(name, String(value));
  }
  put(element, ...children);
  return element;
}

/** An HTML element; an attribute `onclick` and its like is a listener. */
export function h<K extends keyof HTMLElementTagNameMap>(
  name: K,
  attributes: Record<string, Attribute> = {},
  ...children: Child[]
): HTMLElementTagNameMap[K] {
  return fill(document.createElement(name), attributes, children);
}

export function svg(name: string, attributes: Record<string, Attribute> = {}, ...children: Child[]): SVGElement {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", name) as SVGElement, attributes, children);
}

/** Replaces what is in an element. */
export function put(element: Element, ...children: Child[]): void {
  element.replaceChildren(
    ...children
      .filter((child) => child !== null && child !== undefined && child !== false)
      .map((c) => (c instanceof Node ? c : String(c))),
  );
}

/**
 * Makes what is in an element look like the children, and touches only what differs, so that focus and selected text stay.
 *
 * The children are a pattern, and may never reach the page: make them anew for each call, and keep no reference to them.
 * An element with a `data-key` is only ever matched with a sibling of the same key. What the user has typed, scrolled to or
 * unfolded stays. For a change that the user has not asked for, `refresh` in steady.ts also keeps rows in their places.
 */
export function update(element: Element, ...children: Child[]): void {
  patchChildren(element, h("div", {}, ...children), (_, wanted) => wanted);
}

/** Has the last word on an element's children. Those that are wanted are up to date, and may be among those that are shown. */
export type Arrange = (shown: ChildNode[], wanted: ChildNode[]) => ChildNode[];

export const keyOf = (node: Node): string | null => (node instanceof Element ? node.getAttribute("data-key") : null);

const kindOf = (node: Node): string => `${node.nodeName} ${keyOf(node) ?? ""}`;
const looksOf = (node: Node): string => `${kindOf(node)} ${node instanceof Element ? node.getAttribute("class") : ""}`;

export function patchChildren(element: Element, pattern: Element, arrange: Arrange): void {
  const shown = [...element.childNodes];
  const patterns = [...pattern.childNodes];
  const partners = new Map<ChildNode, ChildNode>();
  const free = new Set(shown);
  // Equal classes come first, so that a new warning does not take over the paragraph below it.
  for (const describe of [looksOf, kindOf]) {
    const candidates = Map.groupBy(free, describe);
    for (const each of patterns) {
      const partner = !partners.has(each) && candidates.get(describe(each))?.shift();
      if (partner && free.delete(partner)) partners.set(each, partner);
    }
  }
  for (const [each, partner] of partners) {
    if (partner instanceof Element) patchElement(partner, each as Element, arrange);
    else patchText(partner as Text, each.textContent!);
  }
  const wanted = patterns.map((each) => partners.get(each) ?? each);
  setChildren(element, arrange(shown, wanted));
}

function patchElement(element: Element, pattern: Element, arrange: Arrange): void {
  if (listeners.has(element) || listeners.has(pattern)) listen(element, listeners.get(pattern) ?? {});
  for (const name of new Set([...element.getAttributeNames(), ...pattern.getAttributeNames()])) {
    const value = pattern.getAttribute(name);
    if (name === "open" || value === element.getAttribute(name)) continue;
    if (value === null) element.removeAttribute(name);
    // The content security policy forbids to set this one as an attribute.
    else if (name === "style") (element as HTMLElement).style.cssText = value;
    else element.setAttribute(name, value);
  }
  patchChildren(element, pattern, arrange);
}

/** Leaves the common beginning and end alone, since a selection ends when its text is replaced. */
function patchText(node: Text, text: string): void {
  const old = node.data;
  if (old === text) return;
  const most = Math.min(old.length, text.length);
  let start = 0;
  let end = 0;
  while (start < most && old[start] === text[start]) start++;
  while (start + end < most && old.at(-1 - end) === text.at(-1 - end)) end++;
  node.replaceData(start, old.length - start - end, text.slice(start, text.length - end));
}

/** An element that is moved loses focus and selection, so the others are moved around the one that has them. */
function setChildren(element: Element, children: ChildNode[]): void {
  const staying = new Set(children);
  for (const child of [...element.childNodes]) if (!staying.has(child)) child.remove();
  if (children.every((child, place) => child === element.childNodes[place])) return;
  const holding = (inner?: Node | null) => children.find((child) => child.contains(inner ?? null));
  const fixed = holding(document.activeElement) ?? holding(getSelection()?.anchorNode);
  let next = element.firstChild;
  for (const child of children) {
    if (child === next || child === fixed) next = child.nextSibling;
    else element.insertBefore(child, next);
  }
}

export const byId = (id: string): HTMLElement => document.getElementById(id)!;

/** A button with a text or a sign; a sign needs a name. */
export function button(
  text: Child,
  onclick: (event: MouseEvent) => void,
  attributes: Record<string, Attribute> = {},
): HTMLButtonElement {
  return h("button", { type: "button", onclick, ...attributes }, text);
}

/** A region that scrolls sideways where it is too wide, also by keyboard. */
export const scrolled = (name: string, ...children: Child[]): HTMLElement =>
  h("div", { class: "scrolled", role: "region", "aria-label": name, tabindex: 0 }, ...children);
