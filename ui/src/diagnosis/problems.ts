/** The cluster's problems: their list in the overview, and their count in the header. */
import { ask } from "../lib/api";
import { byId, h } from "../lib/dom";
import { Latest } from "../lib/latest";
import { refresh } from "../lib/steady";
import { withTenant } from "../lib/tenant";
import { advice } from "./report";

export interface Problem {
  critical: boolean;
  text: string;
  advice: string;
  view: string;
  /** Whose rules fail. */
  tenants?: string[];
}

const counted = new Latest(
  () => ask<{ problems: Problem[] }>("cluster/overview"),
  () => {
    if (!counted.failure) showCount(counted.value!.problems);
  },
);

/** Points to the overview from the other views. A user who may not see it gets no hint. */
export const countProblems = (): Promise<void> => counted.refresh();

export function showCount(problems: Problem[]): void {
  const mood = problems.some((each) => each.critical) ? "bad" : "warning";
  refresh(
    byId("problems"),
    problems.length > 0 &&
      h(
        "b",
        { class: mood },
        ` (${problems.length}`,
        h("span", { class: "unseen" }, problems.length === 1 ? " problem" : " problems"),
        ")",
      ),
  );
}

export const problemList = (problems: Problem[]): HTMLElement =>
  h(
    "section",
    { class: "problems" },
    problems.length === 0 ? h("b", { class: "good" }, "No problems found") : h("ul", {}, ...problems.map(problem)),
    advice("To ask for help or to report a bug, attach the file that `raft-tsdb report` writes."),
  );

function problem({ critical, text, advice: next, view, tenants }: Problem): HTMLElement {
  const links = tenants?.map((name) => [`./${withTenant("", name)}#${view}/failing`, `See ${view} of ${name}`]) ?? [
    [`#${view}`, `See ${view}`],
  ];
  return h(
    "li",
    { "data-key": text },
    h("b", { class: critical ? "bad" : "warning" }, text),
    ...links.flatMap(([href, words], place) => [place === 0 ? " " : ", ", h("a", { href }, words)]),
    advice(next),
  );
}
