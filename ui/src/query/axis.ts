/**
 * The axes of a graph. uPlot finds ticks by adding a step until it reaches the top, which never ends if the step is lost in
 * rounding, and it can't span all numbers. So it gets only positions from -1 to 1, and the ticks are made here.
 */
import { exactTime, isFlat, PREFIXES, zoned } from "../lib/format";
import { stack } from "./reduce";

export interface Axis {
  low: number;
  high: number;
  /** From -1 to 1 for a value from `low` to `high`. Zero stays zero if the axis has it, since areas are filled to there. */
  position(value: number): number;
  ticks: { value: number; text: string }[];
}

const SPAN_MIN = 2e-322; // the smallest numbers are 5e-324 apart, and ticks need room between them
const DAY = 86_400;

/** The heights at which curves are drawn, and an axis for them with at most `steps` steps between its ticks. */
export function layOut(
  curves: Float64Array[],
  size: number,
  stacked: boolean,
  steps: number,
): { tops: Float64Array[]; axis: Axis } {
  let tops = stacked ? stack(curves, size) : curves;
  // A sum that no number can hold is drawn in thousands, which is enough for a thousand curves.
  const overflows = stacked && tops.some((values) => values.includes(Infinity) || values.includes(-Infinity));
  if (overflows) tops = stack(curves, size, 1000);
  let [least, greatest] = stacked ? [0, 0] : [Infinity, -Infinity];
  for (const values of tops) {
    for (const value of values) {
      if (!Number.isFinite(value)) continue;
      if (value < least) least = value;
      if (value > greatest) greatest = value;
    }
  }
  const [low, high] = valueRange(least, greatest);
  const origin = Math.min(Math.max(low, 0), high);
  const reach = Math.max(origin - low, high - origin);
  const position = (value: number) => (value - origin) / reach;
  // By logarithms, since the whole span may overflow, and a part of it may underflow.
  const stepLog = Math.log10(reach) + Math.log10((position(high) - position(low)) / steps);
  return { tops, axis: { low, high, position, ticks: ticks(low, high, stepLog, overflows ? 3 : 0) } };
}

/** A curve that is flat, or not far from zero, stands on zero. */
function valueRange(least: number, greatest: number): [number, number] {
  if (least > greatest || (least === 0 && greatest === 0)) return [0, 1];
  if (greatest <= 0) {
    const [low, high] = valueRange(-greatest, -least);
    return [-high, 0 - low];
  }
  const room = greatest * 0.05 - least * 0.05;
  const [low, high] = isFlat(least, greatest)
    ? [0, greatest * 2]
    : [least >= 0 && least < greatest / 2 ? 0 : least - room, greatest + room];
  return [Math.max(low, -Number.MAX_VALUE), Math.min(Math.max(high, low + SPAN_MIN), Number.MAX_VALUE)];
}

/** Times a power of ten, by way of the text, since the power itself may be no exact number or none at all. */
function shifted(value: number, power: number): number {
  const [digits, exponent] = value.toExponential().split("e");
  return Number(`${digits}e${Number(exponent) + power}`);
}

/** Each tick is a whole number times the same power of ten, so it is counted and written without rounding. */
function ticks(low: number, high: number, stepLog: number, unitPower: number): Axis["ticks"] {
  const [step, power] = roundStep(stepLog);
  const first = Math.floor(shifted(low, -power) / step);
  const last = Math.ceil(shifted(high, -power) / step);
  const wholes = Array.from({ length: last - first + 1 }, (_, place) => (first + place) * step).filter(
    (whole) => shifted(whole, power) >= low && shifted(whole, power) <= high,
  );
  const texts = valueTexts(wholes, power + unitPower);
  return wholes.map((whole, place) => ({ value: shifted(whole, power), text: texts[place] }));
}

/** The least step of 1, 2 or 5 times a power of ten that has at least this logarithm. */
function roundStep(log: number): [step: number, power: number] {
  const power = Math.floor(log);
  const step = [1, 2, 5].find((each) => Math.log10(each) >= log - power - 1e-9);
  return step ? [step, power] : [1, power + 1];
}

/** All with the same prefix or exponent, and as many digits as tell them apart. */
function valueTexts(wholes: number[], power: number): string[] {
  const size = String(Math.max(...wholes.map(Math.abs))).length - 1 + power;
  const needsExponent = size < -4 || size >= 3 * PREFIXES.length;
  const unit = needsExponent ? size : 3 * Math.max(0, Math.floor(size / 3));
  const suffix = needsExponent ? `e${unit}` : PREFIXES[unit / 3];
  return wholes.map((whole) => (whole === 0 ? "0" : shifted(whole, power - unit).toFixed(Math.max(0, unit - power)) + suffix));
}

/** Times, and a date below the first of each day. */
export function timeTexts(splits: number[], step: number): string[] {
  let day = "";
  return splits.map((at) => {
    const date = zoned(at);
    const today = date.toLocaleDateString("en", { day: "numeric", month: "short", ...(step >= 28 * DAY && { year: "numeric" }) });
    const clock = step >= DAY ? "" : exactTime(at).slice(11, step >= 60 ? 16 : undefined);
    const isNew = today !== day;
    day = today;
    return [clock, isNew ? today : ""].filter((line) => line !== "").join("\n");
  });
}
