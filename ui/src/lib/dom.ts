/** Elements made by calls, since the page is small enough to do without a framework. */
import morphdom from "morphdom";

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
 * An element with a `data-key`, which must be unique below `element`, is only ever matched with one of the same key.
 */
export function update(element: Element, ...children: Child[]): void {
  morphdom(element, h("div", {}, ...children), {
    childrenOnly: true,
    getNodeKey: (node) => (node instanceof Element && node.getAttribute("data-key")) || undefined,
    onBeforeElUpdated: (shown, wanted) => {
      if (listeners.has(shown) || listeners.has(wanted)) listen(shown, listeners.get(wanted) ?? {});
      if (shown instanceof HTMLDetailsElement) wanted.toggleAttribute("open", shown.open);
      // The content security policy forbids to set the attribute `style`, which the library would do if it differed.
      if (wanted.hasAttribute("style")) {
        shown.style.cssText = wanted.style.cssText;
      }
      return true;
    },
  });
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

/** Rows that are made as one scrolls to them: ten thousand at once would stop the page. */
export function growing(rows: number, make: (row: number) => Element, into: Element, atOnce = 100): void {
  put(into);
  let made = 0;
  const more = () => {
    const batch: Element[] = [];
    for (const end = Math.min(rows, made + atOnce); made < end; made++) batch.push(make(made));
    into.append(...batch);
    if (made >= rows) return;
    const watcher = new IntersectionObserver(
      (entries) => {
        if (!entries.some((entry) => entry.isIntersecting)) return;
        watcher.disconnect();
        more();
      },
      { rootMargin: "600px" },
    );
    watcher.observe(batch.at(-1)!);
  };
  more();
}
