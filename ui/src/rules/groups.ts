/** Rule groups as the API returns them, and how they are filtered. */
import type { Labels } from "../lib/api";

export interface Alert {
  labels: Labels;
  annotations: Labels;
  state: string;
  activeAt: string;
  value: string;
}

export interface Rule {
  type: "alerting" | "recording";
  name: string;
  query: string;
  labels?: Labels;
  annotations?: Labels;
  health: string;
  lastError?: string;
  /** By its selectors; absent where it has none. */
  lastSeriesFetched?: number;
  /** Of alerting ones only, as the next two. */
  state?: string;
  duration?: number;
  alerts?: Alert[];
}

export interface Group {
  name: string;
  /** Its namespace. */
  file: string;
  interval: number;
  lastEvaluation: string;
  /** The time for which the rules last asked, which is earlier if the group looks into the past or is late. */
  lastQueryTime?: string;
  /** Nodes of earlier releases leave it out. */
  health?: "unknown" | "ok" | "late" | "err";
  /** Why it is late or fails. */
  lastError?: string;
  rules: Rule[];
}

export const STATES = ["firing", "pending", "failing", "inactive", "recording"] as const;
export type State = (typeof STATES)[number];

/** A rule can be in several states: one that fails keeps its alerts, and those may differ. */
export function isIn(rule: Rule, state: State): boolean {
  if (state === "failing") return rule.health === "err";
  if (state === "recording") return rule.type === "recording";
  return rule.state === state || (rule.alerts ?? []).some((alert) => alert.state === state);
}

const describe = ({ labels = {}, annotations = {} }: Rule | Alert): string =>
  [...Object.entries(labels), ...Object.entries(annotations)].map(([name, value]) => `${name}=${value}`).join(" ");

/** Small letters alone would not do: a capital sigma has two of them, and ß has two capitals. */
const withoutCase = (text: string): string => text.toLowerCase().toUpperCase();

/** Keeps the rules and alerts that contain every word of the search and are in the state, if one is given. */
export function filterGroups(groups: Group[], search: string, state: State | null): Group[] {
  const words = withoutCase(search).split(/\s+/).filter(Boolean);
  if (words.length === 0 && state === null) return groups;
  const matches = (text: string) => words.every((word) => withoutCase(text).includes(word));
  const isAlertState = state === "firing" || state === "pending";
  const narrow = (group: Group, rule: Rule): Rule[] => {
    if (state !== null && !isIn(rule, state)) return [];
    const text = `${group.file} / ${group.name} ${rule.name} ${rule.query} ${describe(rule)}`;
    const alerts = (rule.alerts ?? []).filter(
      (alert) => (!isAlertState || alert.state === state) && matches(`${text} ${describe(alert)}`),
    );
    return alerts.length > 0 || matches(text) ? [{ ...rule, alerts }] : [];
  };
  return groups
    .map((group) => ({ ...group, rules: group.rules.flatMap((rule) => narrow(group, rule)) }))
    .filter(({ rules }) => rules.length > 0);
}
