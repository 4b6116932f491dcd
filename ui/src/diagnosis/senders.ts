import { h } from "../lib/dom";
import { count, elapsed, many, short } from "../lib/format";
import { listing } from "../lib/listing";
import { advice, type Caller, callerText, ReportView } from "./report";

interface Refused {
  reason: string;
  count: number;
  unit: string;
  agoMs: number;
  example: string;
  remedy: string;
}

interface Warning {
  reason: string;
  agoMs: number;
  text: string;
  remedy: string;
}

interface Sender {
  caller: Caller;
  protocol: string;
  samplesPerSecond: number;
  dropped: number;
  newSeries: number;
  lagMs: number | null;
  seenAgoMs: number;
  refusals: Refused[];
  warnings?: Warning[];
}

interface Senders {
  senders: Sender[];
  omitted: number;
  silentNodes: string[];
}

const RECENT_MS = 300_000;

export function sendersView(): ReportView<Senders> {
  const search: HTMLInputElement = h("input", {
    type: "search",
    placeholder: "User, address or agent",
    "aria-label": "Search senders",
    oninput: () => view.open(),
  });
  const view = new ReportView(() => `cluster/senders?search=${encodeURIComponent(search.value)}`, draw, search);
  return view;
}

function draw({ senders, omitted }: Senders): HTMLElement[] {
  const table = listing(
    senders,
    {
      Sender: ({ caller }) =>
        h("div", { class: "who" }, h("b", {}, callerText(caller)), h("p", { class: "quiet" }, caller.agent)),
      Protocol: (each) => each.protocol,
      "Accepted/s": (each) => short(Number(each.samplesPerSecond.toFixed(2)), 3),
      "New series": (each) => count(each.newSeries),
      Lag: ({ lagMs }) => (lagMs === null ? "" : `${elapsed(Math.abs(lagMs) / 1000)}${lagMs < 0 ? " ahead" : ""}`),
      "Last seen": (each) => `${elapsed(each.seenAgoMs / 1000)} ago`,
      Dropped: (each) => (each.dropped ? count(each.dropped) : ""),
      Problems: ({ refusals, warnings = [] }) => h("div", {}, ...warnings.map(warning), ...refusals.map(refusal)),
    },
    "No such sender has written in the last day.",
    ({ caller, protocol }) => JSON.stringify([caller, protocol]),
  );
  return [
    h(
      "section",
      {},
      h("h2", {}, "Senders"),
      table,
      omitted > 0 && h("p", { class: "quiet" }, `And up to ${count(omitted)} more: search for them.`),
    ),
  ];
}

const warning = (each: Warning): HTMLElement =>
  h(
    "div",
    { "data-key": `warning ${each.reason}` },
    h(
      "p",
      {},
      h("b", { class: each.agoMs < RECENT_MS && "bad" }, each.reason),
      `: ${each.text}; last ${elapsed(each.agoMs / 1000)} ago`,
    ),
    advice(each.remedy),
  );

const refusal = (each: Refused): HTMLElement =>
  h(
    "div",
    { "data-key": `refusal ${each.reason}` },
    h(
      "p",
      {},
      h("b", { class: each.agoMs < RECENT_MS && "bad" }, each.reason),
      `: ${many(each.count, each.unit)}, last ${elapsed(each.agoMs / 1000)} ago`,
    ),
    h("code", {}, each.example),
    advice(each.remedy),
  );
