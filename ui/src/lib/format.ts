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

const PREFIXES = ["", "k", "M", "G", "T", "P", "E"];

/** Four digits and a prefix. */
export function short(value: number, digits = 4): string {
  if (!Number.isFinite(value) || value === 0) return plain(value);
  const size = Math.abs(value);
  if (size < 0.001) return value.toExponential(2).replace(/\.?0+e/, "e");
  const power = size < 1000 ? 0 : Math.min(PREFIXES.length - 1, Math.floor(Math.log10(size) / 3));
  if (power === PREFIXES.length - 1 && size >= 1e21) return value.toExponential(2);
  return Number((value / 1000 ** power).toPrecision(digits)) + PREFIXES[power];
}

/** One notation, of four digits, for numbers shown together: if any of them needs an exponent, all get one. */
export function commonFormat(values: number[]): (value: number) => string {
  const hasDigits = (value: number) => Number.isFinite(value) && value !== 0;
  const needsExponent = values.filter(hasDigits).some((value) => Math.abs(value) < 1e-6 || Math.abs(value) >= 1e21);
  return (value) => {
    if (!hasDigits(value)) return plain(value);
    if (needsExponent) return value.toExponential(3);
    const rounded = Number(value.toPrecision(4));
    return Math.abs(rounded) < 1 ? String(rounded) : short(rounded);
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

const two = (value: number) => String(value).padStart(2, "0");

/** `2026-12-21 23:59:00` */
export function time(seconds: number): string {
  const date = zoned(seconds);
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${clock(seconds)}`;
}

export function clock(seconds: number): string {
  const date = zoned(seconds);
  return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
}

/** The reverse of {@link time}, with parts left out; also seconds since 1970 and RFC 3339. Null if it is none. */
export function parseTime(text: string, asUtc = utc): number | null {
  const clean = text.trim();
  if (/^\d{9,}(\.\d+)?$/.test(clean)) return Number(clean);
  const parts = /^(\d{4})-(\d\d?)-(\d\d?)(?:[ T](\d\d?):(\d\d)(?::(\d\d)(?:\.\d+)?)?)?(Z|[+-]\d\d:\d\d)?$/.exec(clean);
  if (!parts) return null;
  if (parts[7]) return Date.parse(clean.replace(" ", "T")) / 1000;
  const [year, month, day, hour, minute, second] = parts.slice(1, 7).map((part) => Number(part ?? 0));
  const at = asUtc
    ? Date.UTC(year, month - 1, day, hour, minute, second)
    : new Date(year, month - 1, day, hour, minute, second).getTime();
  return Number.isNaN(at) ? null : at / 1000;
}

/** A measured time, from microseconds to days. */
export const elapsed = (seconds: number): string =>
  seconds < 1
    ? `${Number((1000 * seconds).toPrecision(2))} ms`
    : seconds < 60
      ? `${Number(seconds.toPrecision(2))} s`
      : roughly(seconds);
