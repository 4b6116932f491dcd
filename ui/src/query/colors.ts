import type { Labels } from "../lib/api";
import { seriesText } from "../lib/labels";

/** Told apart by most eyes, on white and on black; after them hues at the golden angle, in three shades. */
const FIRST = ["#3b82c4", "#e0861a", "#35a35f", "#d1495b", "#8f6bd1", "#a5703f", "#d869b1", "#6f8296", "#a3a11f", "#22a5b5"];
const GOLDEN_ANGLE = 137.508;

function color(place: number): string {
  if (place < FIRST.length) return FIRST[place];
  // Equal lightness to the eye, so that no hue vanishes on a dark or a light ground.
  return `oklch(${[0.64, 0.72, 0.6][place % 3]} ${[0.15, 0.11, 0.17][place % 3]} ${((place * GOLDEN_ANGLE) % 360).toFixed(0)})`;
}

/** A series keeps its color while others come and go. */
export class Colors {
  private readonly places = new Map<string, number>();

  of(labels: Labels[]): string[] {
    const keys = labels.map(seriesText);
    const present = new Set(keys);
    for (const key of this.places.keys()) if (!present.has(key)) this.places.delete(key);
    const taken = new Set(this.places.values());
    let free = 0;
    return keys.map((key) => {
      let place = this.places.get(key);
      if (place === undefined) {
        while (taken.has(free)) free++;
        place = free++;
        this.places.set(key, place);
      }
      return color(place);
    });
  }
}
