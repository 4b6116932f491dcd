/** Curves over time, drawn by uPlot. */
import uPlot from "uplot";
import { h, put } from "../lib/dom";
import { time, zoned } from "../lib/format";
import { type Curves, timeAt, valuesOf } from "./answers";
import { type Axis, layOut, timeTexts } from "./axis";
import { gestures, type Zoom } from "./gestures";
import { Reading } from "./reading";
import { footings, reduce } from "./reduce";

export interface Picture {
  answer: Curves;
  /** What is drawn of it, in this order. */
  shown: number[];
  colors: string[];
  names: string[];
  stacked: boolean;
}

const LINES_MAX = 20; // wider ones
const TIME_AXIS_PX = 40;
const TICK_PX = 32; // between two values, at least
const KEYS = "Left and right arrows choose a time, up and down a series. Plus and minus zoom.";

export class Graph {
  // The role lets the arrow keys pass a screen reader.
  readonly element = h("div", { class: "graph", role: "application", tabindex: 0 });
  private readonly reading: Reading;
  private picture: Picture | null = null;
  private plot: uPlot | null = null;

  /** `pointed` hears of the place on the grid that is pointed at. */
  constructor(
    private readonly zoom: Zoom,
    pointed: (place: number | null) => void,
  ) {
    this.reading = new Reading(this.element, zoom, pointed);
    new ResizeObserver(() => this.element.clientWidth !== this.plot?.width && this.draw()).observe(this.element);
  }

  show(picture: Picture): void {
    this.picture = picture;
    this.draw();
  }

  clear(): void {
    this.picture = null;
    this.erase();
  }

  /** Makes one curve stand out, or none. */
  stress(curve: number | null): void {
    const place = curve === null ? -1 : (this.picture?.shown.indexOf(curve) ?? -1);
    this.plot?.setSeries(place < 0 ? null : place + 1, { focus: true });
  }

  private erase(): void {
    this.plot?.destroy();
    this.plot = null;
    put(this.element);
  }

  private draw(): void {
    const { picture } = this;
    const { clientWidth: width, clientHeight: height } = this.element;
    if (!picture || width === 0) return;
    this.erase();
    const { grid } = picture.answer;
    const own = picture.shown.map((curve) => valuesOf(picture.answer, curve));
    const { tops, axis } = layOut(own, grid.size, picture.stacked, Math.floor((height - TIME_AXIS_PX) / TICK_PX));
    const drawn = reduce(tops, grid.size, width);
    const times = drawn.places.map((place) => timeAt(grid, place));
    const positions = drawn.curves.map((points) => points.map((value) => (value === null ? null : axis.position(value))));
    const feet = picture.stacked ? footings(own) : [];
    const options: uPlot.Options = {
      ...this.looks(picture, axis, drawn.alone),
      width,
      height,
      bands: feet.flatMap(({ isDown, on }, place): uPlot.Band[] =>
        on < 0 ? [] : [{ series: [place + 1, on + 1], dir: isDown ? 1 : -1 }],
      ),
      plugins: [gestures(this.zoom), this.reading.plugin({ ...picture, tops, axis, feet })],
      hooks: { draw: [(plot) => markInfinities(plot, picture)] },
    };
    this.plot = new uPlot(options, [times, ...positions], this.element);
    const from = `${time(grid.start)} to ${time(timeAt(grid, grid.size - 1))}`;
    this.element.setAttribute("aria-label", `Graph of ${picture.shown.length} series from ${from}. ${KEYS}`);
  }

  private looks(
    picture: Picture,
    { low, high, position, ticks }: Axis,
    alone: number[][],
  ): Omit<uPlot.Options, "width" | "height"> {
    const style = getComputedStyle(this.element);
    const [ink, lines] = [style.getPropertyValue("color"), style.getPropertyValue("border-top-color")];
    const { grid } = picture.answer;
    const axis = { stroke: ink, font: `12px ${style.fontFamily}`, grid: { stroke: lines, width: 1 }, ticks: { show: false } };
    const lineWidth = picture.shown.length > LINES_MAX ? 1 : 1.5;
    return {
      legend: { show: false },
      tzDate: zoned,
      focus: { alpha: 0.15 },
      cursor: {
        sync: { key: "time", setSeries: false },
        drag: { x: true, y: false, setScale: false },
        points: { show: false },
        y: false,
        bind: { dblclick: () => null },
      },
      scales: {
        x: { time: true, range: () => [grid.start, timeAt(grid, Math.max(1, grid.size - 1))] },
        y: { range: () => [position(low), position(high)] },
      },
      axes: [
        {
          ...axis,
          values: (_, splits, __, ___, step) => timeTexts(splits, step),
          size: TIME_AXIS_PX,
          space: grid.step < 1 ? 96 : 72,
        },
        {
          ...axis,
          splits: () => ticks.map(({ value }) => position(value)),
          values: () => ticks.map(({ text }) => text),
          size: 20 + 7 * Math.max(4, ...ticks.map(({ text }) => text.length)),
        },
      ],
      series: [
        {},
        ...picture.shown.map((curve, place): uPlot.Series => {
          const stroke = picture.colors[curve];
          return {
            stroke,
            width: lineWidth,
            ...(picture.stacked && { fill: translucent(stroke) }),
            points: { show: false, filter: () => (alone[place].length > 0 ? alone[place] : null), size: 5, fill: stroke },
          };
        }),
      ],
    };
  }
}

/** No line reaches an infinite value, so a triangle at the edge points to it. */
function markInfinities(plot: uPlot, { answer, shown, colors }: Picture): void {
  const { ctx, bbox } = plot;
  const side = 4 * uPlot.pxRatio;
  const edges = [
    [Infinity, bbox.top, 2 * side],
    [-Infinity, bbox.top + bbox.height, -2 * side],
  ];
  ctx.save();
  for (const curve of shown) {
    const values = valuesOf(answer, curve);
    ctx.fillStyle = colors[curve];
    ctx.beginPath();
    for (const [value, edge, inwards] of edges) {
      let free = -Infinity;
      for (let place = values.indexOf(value); place >= 0; place = values.indexOf(value, place + 1)) {
        const x = plot.valToPos(timeAt(answer.grid, place), "x", true);
        if (x < free) continue;
        free = x + 2 * side;
        ctx.moveTo(x, edge);
        ctx.lineTo(x - side, edge + inwards);
        ctx.lineTo(x + side, edge + inwards);
      }
    }
    ctx.fill();
  }
  ctx.restore();
}

const translucent = (color: string) => (color.startsWith("#") ? `${color}66` : color.replace(")", " / 40%)"));
