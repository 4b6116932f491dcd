/** Numbers, durations and times as people read them. */

const UNITS: [string, number][] = [
  ["y", 31_536_000],
  ["w", 604_800],
  ["d", 86_400],
  ["h", 3600],
  ["m", 60],
  ["s", 1],
  ["ms", 0.001],
];

/** `1h30m` as seconds, a plain number too; null if it is none. */
export function parseDuration(text: string): number | null {
  const clean = text.replace(/\s+/g, "");
  if (/^\d+(\.\d+)?$/.test(clean)) return Number(clean);
  if (!/^(\d+(\.\d+)?(ms|[smhdwy]))+$/.test(clean)) return null;
  let seconds = 0;
  for (const [, value, unit] of clean.matchAll(/(\d+(?:\.\d+)?)(ms|[smhdwy])/g)) {
    seconds += Number(value) * UNITS.find(([name]) => name === unit)![1];
  }
  return seconds;
}

export function duration(seconds: number): string {
  let rest = Math.round(seconds * 1000);
  if (rest === 0) return "0s";
  let text = "";
  for (const [name, size] of UNITS.slice(1)) {
    const whole = Math.floor(rest / (size * 1000) + 1e-9);
    if (whole > 0) text += whole + name;
    rest -= whole * size * 1000;
  }
  return text;
}

/** About how long, in one unit. */
export function roughly(seconds: number): string {
  const [name, size] = UNITS.slice(1).find(([, each]) => seconds >= each) ?? ["ms", 0.001];
  return `${Math.round(seconds / size)} ${name}`;
}

export const PREFIXES = ["", "k", "M", "G", "T", "P", "E"];

/** Four digits and a prefix. */
export function short(value: number, digits = 4): string {
  if (!Number.isFinite(value) || value === 0) return plain(value);
  const rounded = Number(value.toPrecision(digits)); // 999,999 has to become 1M, not 1000k
  const size = Math.abs(rounded);
  if (size < 0.001 || size >= 1e21) return value.toExponential(2).replace(/\.?0+e/, "e");
  const power = size < 1000 ? 0 : Math.floor(Number(size.toExponential().split("e")[1]) / 3);
  return Number((rounded / 1000 ** power).toPrecision(digits)) + PREFIXES[power];
}

/** Whether two numbers differ by no more than the rounding of a computation. */
export const isFlat = (low: number, high: number): boolean => high - low <= 1e-13 * Math.max(Math.abs(low), Math.abs(high));

/**
 * One notation for numbers shown together: if any of them needs an exponent, all get one. It has four digits, or more if the
 * numbers are too close to each other for that.
 */
export function commonFormat(values: number[]): (value: number) => string {
  const hasDigits = (value: number) => Number.isFinite(value) && value !== 0;
  const needsExponent = values.filter(hasDigits).some((value) => Math.abs(value) < 1e-6 || Math.abs(value) >= 1e21);
  const finite = values.filter(Number.isFinite);
  const [low, high] = [Math.min(...finite), Math.max(...finite)];
  const closeness = finite.length === 0 || isFlat(low, high) ? 1 : Math.max(-low, high) / (high - low);
  const digits = Math.max(4, Math.ceil(Math.log10(closeness)) + 2);
  return (value) => {
    if (!hasDigits(value)) return plain(value);
    if (needsExponent) return value.toExponential(digits - 1);
    const rounded = Number(value.toPrecision(digits));
    return Math.abs(rounded) < 1 ? String(rounded) : short(rounded, digits);
  };
}

/** Every digit, as Prometheus writes it. */
export const plain = (value: number): string => (value === Infinity ? "+Inf" : value === -Infinity ? "-Inf" : String(value));

export function bytes(value: number): string {
  const power = value < 1 ? 0 : Math.min(4, Math.floor(Math.log2(value) / 10));
  return `${Number((value / 1024 ** power).toPrecision(3))} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export const count = (value: number): string => value.toLocaleString("en");
export const many = (value: number, one: string, several = `${one}s`): string => `${count(value)} ${value === 1 ? one : several}`;

// --- times

let utc = false;

/** Times are shown in UTC from now on, or in the browser's zone. */
export const showUtc = (wanted: boolean): void => {
  utc = wanted;
};

/** A date whose local fields are those of the chosen zone. */
export function zoned(seconds: number): Date {
  const date = new Date(seconds * 1000);
  return utc ? new Date(date.getTime() + date.getTimezoneOffset() * 60_000) : date;
}

/** `2026-12-21 23:59:00`, or with milliseconds if there are any. */
export function exactTime(seconds: number, asUtc = utc): string {
  const ms = Math.round(seconds * 1000);
  const date = new Date(asUtc ? ms : ms - new Date(ms).getTimezoneOffset() * 60_000);
  return Number.isNaN(date.getTime())
    ? String(seconds)
    : date
        .toISOString()
        .replace("T", " ")
        .replace(/(\.000)?Z/, "");
}

/** `2026-12-21 23:59:00` */
export const time = (seconds: number): string => exactTime(Math.floor(seconds));

export const clock = (seconds: number): string => time(seconds).slice(-8);

const YEAR_10000 = 253_402_300_800;
const TIME = /^(\d{4})-(\d\d?)-(\d\d?)(?:[ T](\d\d?):(\d\d)(?::(\d\d)(\.\d+)?)?)?(Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)?$/;

/** The reverse of {@link exactTime}, with parts left out; also seconds since 1970 and RFC 3339. Null if there is no such time. */
export function parseTime(text: string, asUtc = utc): number | null {
  const clean = text.trim();
  if (/^\d{9,}(\.\d+)?$/.test(clean)) return Number(clean) < YEAR_10000 ? Number(clean) : null;
  const parts = TIME.exec(clean);
  if (!parts) return null;
  const [month, day, hour, minute, second] = parts.slice(2, 7).map((part = "") => part.padStart(2, "0"));
  const [fraction = "", zone = asUtc ? "Z" : ""] = parts.slice(7);
  const fields = `${parts[1]}-${month}-${day}T${hour}:${minute}:${second}`;
  // JavaScript rolls 30 February, or the hour that summer time skips, over into another time. That one reads differently.
  const written = exactTime(Date.parse(fields + (zone && "Z")) / 1000, zone !== "");
  return written === fields.replace("T", " ") ? Date.parse(fields + fraction + zone) / 1000 : null;
}

/** A measured time, from microseconds to days. */
export const elapsed = (seconds: number): string =>
  seconds < 1
    ? `${Number((1000 * seconds).toPrecision(2))} ms`
    : seconds < 60
      ? `${Number(seconds.toPrecision(2))} s`
      : roughly(seconds);
