/** Makes curves small enough to be drawn, without losing a peak. */

export type Points = (number | null)[];

export interface Drawn {
  /** Places on the grid. */
  places: number[];
  curves: Points[];
  /** For each curve, what stands alone: a line does not show it. */
  alone: number[][];
}

const drawable = (value: number) => (Number.isFinite(value) ? value : null);

/** At most two points for each of so many columns: the least and the greatest value there, in their order. */
export function reduce(curves: Float64Array[], size: number, columns: number): Drawn {
  if (size <= 2 * columns) {
    const all = curves.map((values) => Array.from(values, drawable));
    return {
      places: Array.from({ length: size }, (_, place) => place),
      curves: all,
      alone: all.map((each) => standingAlone(each, 1)),
    };
  }
  const width = size / columns;
  const places: number[] = [];
  for (let column = 0; column < columns; column++) {
    const [from, to] = [Math.floor(column * width), Math.floor((column + 1) * width)];
    places.push(from, Math.max(from + 0.5, to - 1));
  }
  const all = curves.map((values) => {
    const points: Points = [];
    for (let column = 0; column < columns; column++) {
      const [from, to] = [Math.floor(column * width), Math.floor((column + 1) * width)];
      let [least, greatest] = [-1, -1];
      for (let place = from; place < to; place++) {
        const value = values[place];
        if (!Number.isFinite(value)) continue;
        if (least < 0 || value < values[least]) least = place;
        if (greatest < 0 || value > values[greatest]) greatest = place;
      }
      if (least < 0) points.push(null, null);
      else points.push(values[Math.min(least, greatest)], values[Math.max(least, greatest)]);
    }
    return points;
  });
  return { places, curves: all, alone: all.map((each) => standingAlone(each, 2)) };
}

function standingAlone(points: Points, longest: number): number[] {
  const found: number[] = [];
  for (let place = 0; place < points.length; place++) {
    if (points[place] === null) continue;
    const begin = place;
    while (place < points.length && points[place] !== null) place++;
    if (place - begin <= longest) found.push(begin);
  }
  return found;
}

/** For each curve, whether it is stacked downwards, as one that is never positive is, and on which other; -1 is the zero line. */
export function footings(curves: Float64Array[]): { isDown: boolean; on: number }[] {
  const last = [-1, -1];
  return curves.map((values, curve) => {
    const isDown = values.some((value) => value < 0) && !values.some((value) => value > 0);
    const on = last[Number(isDown)];
    last[Number(isDown)] = curve;
    return { isDown, on };
  });
}

/**
 * Each on top of those before it, in multiples of `unit`. Where only others have a sample, a curve adds nothing; where none has,
 * there is a gap.
 */
export function stack(curves: Float64Array[], size: number, unit = 1): Float64Array[] {
  const ground = new Float64Array(size).fill(NaN);
  for (const values of curves) {
    for (let place = 0; place < size; place++) if (Number.isFinite(values[place])) ground[place] = 0;
  }
  const tops: Float64Array[] = [];
  footings(curves).forEach(({ on }, curve) => {
    tops.push((tops[on] ?? ground).map((below, place) => below + (drawable(curves[curve][place]) ?? 0) / unit));
  });
  return tops;
}
