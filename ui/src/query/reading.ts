/** Reading values off a graph, with the pointer or with the arrow keys. */
import type uPlot from "uplot";
import { h, put } from "../lib/dom";
import { exactTime, plain } from "../lib/format";
import { seriesElement } from "../lib/labels";
import { sampleOf, timeAt } from "./answers";
import type { Axis } from "./axis";
import { type Zoom, zoomAround } from "./gestures";
import type { Picture } from "./graph";

interface Drawing extends Picture {
  tops: Float64Array[];
  axis: Axis;
  /** On which curve each is stacked. */
  feet: { on: number }[];
}

const within = (value: number, size: number) => Math.max(0, Math.min(size - 1, value));

export class Reading {
  private readonly tip = h("div", { class: "tip", hidden: true });
  private readonly dot = h("div", { class: "dot", hidden: true });
  private drawn: { plot: uPlot; drawing: Drawing } | null = null;
  /** Where the pointer is in this graph. A refresh makes a new plot, which has to be told. */
  private pointer: { left: number; top: number } | null = null;
  /** What the keys have chosen: a place on the grid, and one among the curves that are shown. */
  private keyed: { place: number; line: number } | null = null;

  constructor(
    element: HTMLElement,
    private readonly zoom: Zoom,
    private readonly tell: (place: number | null) => void,
  ) {
    element.addEventListener("keydown", (event) => this.pressed(event));
    element.addEventListener("blur", () => this.keyed && this.choose(null));
  }

  plugin(drawing: Drawing): uPlot.Plugin {
    const ready = (plot: uPlot) => {
      if (!plot.root.isConnected) return;
      this.drawn = { plot, drawing };
      plot.over.append(this.dot, this.tip);
      // These come before uPlot's own listeners, which move its cursor.
      const moved = ({ clientX, clientY }: MouseEvent) => {
        const { left, top } = plot.over.getBoundingClientRect();
        this.pointer = { left: clientX - left, top: clientY - top };
        this.keyed = null;
      };
      plot.over.addEventListener("mousemove", moved, { capture: true });
      plot.over.addEventListener("mouseleave", () => {
        this.pointer = null;
        this.choose(this.keyed);
      });
      this.choose(this.keyed);
    };
    const destroy = () => {
      this.drawn = null;
    };
    return { hooks: { ready, destroy, setCursor: () => this.show() } };
  }

  private pressed(event: KeyboardEvent): void {
    if (!this.drawn || event.ctrlKey || event.metaKey || event.altKey) return;
    const { plot, drawing } = this.drawn;
    const { grid } = drawing.answer;
    const { place, line } = this.keyed ?? { place: grid.size - 1, line: 0 };
    const by = this.keyed ? 1 : 0; // the first key shows the newest value
    const stride = by * (event.shiftKey ? Math.ceil(grid.size / 20) : 1);
    const actions: Record<string, (() => void) | undefined> = {
      ArrowLeft: () => this.choose({ place: place - stride, line }),
      ArrowRight: () => this.choose({ place: place + stride, line }),
      ArrowUp: () => this.choose({ place, line: line - by }),
      ArrowDown: () => this.choose({ place, line: line + by }),
      Home: () => this.choose({ place: 0, line }),
      End: () => this.choose({ place: grid.size - 1, line }),
      Escape: () => this.choose(null),
      "+": () => zoomAround(plot, timeAt(grid, place), 0.5, this.zoom),
      "-": () => zoomAround(plot, timeAt(grid, place), 2, this.zoom),
    };
    const action = actions[event.key];
    if (!action) return;
    event.preventDefault();
    action();
  }

  /** Puts uPlot's cursor where the keys want it, or else where the pointer is. */
  private choose(wanted: Reading["keyed"]): void {
    this.keyed = null;
    if (!this.drawn) return;
    const { plot, drawing } = this.drawn;
    const { grid } = drawing.answer;
    this.keyed = wanted && { place: within(wanted.place, grid.size), line: within(wanted.line, drawing.shown.length) };
    const cursor = this.keyed ? { left: plot.valToPos(timeAt(grid, this.keyed.place), "x"), top: 1 } : this.pointer;
    plot.setCursor(cursor ?? { left: -10, top: -10 });
  }

  /** Shows time and value of the chosen or the nearest curve. */
  private show(): void {
    if (!this.drawn) return;
    const { plot, drawing } = this.drawn;
    const { answer, shown, axis, tops } = drawing;
    const { grid } = answer;
    const { left = -1, top = -1 } = plot.cursor;
    const place = this.keyed?.place ?? (left < 0 ? -1 : Math.round((plot.posToVal(left, "x") - grid.start) / grid.step));
    const isThere = place >= 0 && place < grid.size;
    this.tell(isThere ? place : null);
    this.tip.hidden = this.dot.hidden = true;
    if (!isThere || !(this.keyed || this.pointer)) return;
    const samples = shown.map((curve) => sampleOf(answer, curve, place));
    const heights = samples.map((value, line) => {
      const drawnAt = value === Infinity ? axis.high : value === -Infinity ? axis.low : tops[line][place];
      return value === null || Number.isNaN(value) ? NaN : plot.valToPos(axis.position(drawnAt), "y");
    });
    const area = drawing.feet.findIndex(({ on }, line) => {
      const foot = plot.valToPos(axis.position(on < 0 ? 0 : tops[on][place]), "y");
      return Number.isFinite(samples[line]) && (top - foot) * (top - heights[line]) <= 0;
    });
    const line = this.keyed?.line ?? [area, nearestTo(heights, top), samples.findIndex(Number.isNaN)].find((each) => each >= 0);
    const x = plot.valToPos(timeAt(grid, place), "x");
    this.tip.ariaLive = this.keyed ? "polite" : "off";
    put(this.tip, h("time", {}, exactTime(timeAt(grid, place))));
    if (line !== undefined && line < shown.length) {
      const value = samples[line];
      this.dot.style.background = drawing.colors[shown[line]];
      this.dot.style.transform = `translate(${x}px, ${heights[line]}px)`;
      this.dot.hidden = Number.isNaN(heights[line]);
      this.tip.append(
        h("strong", {}, value === null ? "No sample" : plain(value)),
        seriesElement(answer.curves[shown[line]].labels, drawing.names),
      );
    }
    this.tip.hidden = false;
    // Beside the cursor, but never beyond the graph's edge, which is close on a phone.
    this.tip.style.left = "0";
    const [room, width] = [plot.over.clientWidth, this.tip.offsetWidth];
    this.tip.style.left = `${within(x > room / 2 ? x - 12 - width : x + 12, room - width)}px`;
  }
}

function nearestTo(heights: number[], top: number): number {
  let [nearest, distance] = [-1, Infinity];
  heights.forEach((height, each) => {
    if (Math.abs(height - top) < distance) [nearest, distance] = [each, Math.abs(height - top)];
  });
  return nearest;
}
