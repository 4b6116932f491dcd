/** What the worker is asked, and what it answers. */
import type { Labels } from "../lib/api";

export interface Asked {
  id: number;
  address: string;
  /** The grid of a range query; null for one at a single time. */
  grid: Grid | null;
}

export interface Grid {
  start: number;
  step: number;
  size: number;
}

/** Lower and upper end of a bucket, and how many observations are in it. */
export type Bucket = [low: number, high: number, count: number];

export const timeAt = ({ start, step }: Grid, place: number): number => start + step * place;

export interface Histogram {
  count: number;
  sum: number;
  buckets: Bucket[];
}

export interface Told {
  warnings: string[];
  infos: string[];
  bytes: number;
}

export interface Curve {
  labels: Labels;
  /** Where samples are NaN; those that are not there are NaN in the values, too. */
  nans: number[];
}

/** Curves over a grid: the values of one after those of the other. */
export interface Curves extends Told {
  kind: "curves";
  grid: Grid;
  curves: Curve[];
  values: Float64Array;
  /** Native histograms whose quantiles are among the curves. */
  histograms: number;
}

export const valuesOf = ({ values, grid }: Curves, curve: number): Float64Array =>
  values.subarray(curve * grid.size, (curve + 1) * grid.size);

/** Null where the curve has no sample, which is not the same as a sample of NaN. */
export function sampleOf({ values, grid, curves }: Curves, curve: number, place: number): number | null {
  const value = values[curve * grid.size + place];
  return place >= 0 && (!Number.isNaN(value) || curves[curve].nans.includes(place)) ? value : null;
}

export interface Row {
  labels: Labels;
  /** One of an instant vector, several of a range; each with its time. */
  samples: [time: number, value: string][];
  histogram?: Histogram;
}

export interface Rows extends Told {
  kind: "rows";
  rows: Row[];
}

export interface Failure {
  kind: "failure";
  message: string;
  /** Of HTTP; null if no answer came. */
  status: number | null;
}

export type Answer = Curves | Rows;
export type Reply = { id: number; answer: Answer | Failure };
