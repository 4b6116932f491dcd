/** An answer on the page: the node's notes, and a graph with its legend or a table. */
import { h, put, update } from "../lib/dom";
import { many } from "../lib/format";
import { compare } from "../lib/labels";
import { type Answer, type Curves, valuesOf } from "./answers";
import { Colors } from "./colors";
import type { Zoom } from "./gestures";
import { Graph, type Picture } from "./graph";
import { Legend } from "./legend";
import { byNumber } from "./rows";
import { Table } from "./table";

const CURVES_MAX = 200; // that one can still tell apart, if at all

export class Result {
  readonly element = h("div", { class: "answer" });
  private readonly notes = h("ul", { class: "notes" });
  private readonly graph: Graph;
  private readonly legend = new Legend({ chosen: () => this.drawGraph(), stressed: (curve) => this.graph.stress(curve) });
  private readonly table = new Table();
  private readonly colors = new Colors();
  private expression: string | null = null;
  private picture: Omit<Picture, "shown"> | null = null;

  constructor(zoom: Zoom) {
    this.graph = new Graph(zoom, (place) => this.legend.at(place));
  }

  /** Filter, order and hidden curves stay for as long as the expression does, also across a failure. */
  show(expression: string, answer: Answer, stacked: boolean): void {
    if (expression !== this.expression) {
      this.legend.forget();
      this.table.forget();
    }
    this.expression = expression;
    const parts = answer.kind === "rows" ? [this.table.element] : [this.graph.element, this.legend.element];
    if (parts[0].parentElement !== this.element) put(this.element, this.notes, ...parts);
    update(
      this.notes,
      ...answer.warnings.map((text) => h("li", { class: "warning" }, text)),
      ...[...answer.infos, ...(answer.kind === "curves" ? remarks(answer) : [])].map((text) => h("li", {}, text)),
    );
    if (answer.kind === "rows") this.table.show(answer);
    else this.showCurves(answer, stacked);
  }

  clear(): void {
    this.picture = null;
    this.graph.clear();
    put(this.element);
  }

  private showCurves(answer: Curves, stacked: boolean): void {
    const drawn = highest(answer);
    const colors: string[] = [];
    this.colors.of(drawn.map((curve) => answer.curves[curve].labels)).forEach((color, place) => {
      colors[drawn[place]] = color;
    });
    const compared = compare(answer.curves.map((curve) => curve.labels));
    this.legend.show(answer, drawn, colors, compared);
    this.picture = { answer, colors, names: compared.names, stacked };
    this.drawGraph();
  }

  private drawGraph(): void {
    if (!this.picture) return;
    this.graph.show({ ...this.picture, shown: this.legend.shown });
    this.graph.stress(this.legend.stressed);
  }
}

function remarks({ curves, histograms }: Curves): string[] {
  const all = many(curves.length, "series", "series");
  return [
    ...(histograms > 0 ? ["Native histograms are drawn as their quantiles. The table has their buckets."] : []),
    ...(curves.length > CURVES_MAX
      ? [`The ${CURVES_MAX} with the greatest values are drawn, of ${all}. The table has all.`]
      : []),
  ];
}

/** All curves, or those that rise highest. */
function highest(answer: Curves): number[] {
  const all = answer.curves.map((_, curve) => curve);
  if (all.length <= CURVES_MAX) return all;
  const heights = all.map((curve) =>
    valuesOf(answer, curve).reduce((most, value) => (value > most || Number.isNaN(most) ? value : most), NaN),
  );
  const chosen = all.toSorted((a, b) => byNumber(heights[a], heights[b], true)).slice(0, CURVES_MAX);
  return chosen.sort((a, b) => a - b);
}
