import { request } from "../lib/api";
import { button, type Child, h } from "../lib/dom";
import { bytes, count, elapsed } from "../lib/format";
import { listing } from "../lib/listing";
import { explain } from "../lib/trouble";
import { type Caller, callerText, ReportView } from "./report";

interface Listed {
  asked: { query: string; caller: Caller; grafanaUser: string; dashboard: string; panel: string };
}

interface Running extends Listed {
  id: string;
  seconds: number;
  memoryBytes: number;
}

interface Cost extends Listed {
  runs: number;
  failures: number;
  seconds: number;
  secondsMax: number;
  samplesMax: number;
  memoryBytesMax: number;
}

interface Queries {
  running: Running[];
  costliest: Cost[];
  silentNodes: string[];
}

const asker = {
  Query: ({ asked }: Listed) => h("code", {}, asked.query),
  From: ({ asked }: Listed) =>
    h(
      "div",
      { class: "who" },
      callerText(asked.caller),
      h(
        "p",
        { class: "quiet" },
        [asked.grafanaUser, asked.dashboard && `dashboard ${asked.dashboard}`, asked.panel && `panel ${asked.panel}`]
          .filter(Boolean)
          .join(", "),
      ),
    ),
};

export function queriesView(): ReportView<Queries> {
  let outcome: string | Error = "";
  let canceled = "";
  const cancel = async (id: string): Promise<void> => {
    if (id === canceled) return; // the second click of a double click
    canceled = id;
    try {
      // Without the tenant's header: only the operator may cancel.
      outcome = await (await request(`api/v1/cluster/queries/cancel?id=${encodeURIComponent(id)}`, { method: "POST" })).text();
    } catch (failure) {
      outcome = failure as Error;
      canceled = "";
    }
    view.redraw();
    await view.open();
  };
  const draw = ({ running, costliest }: Queries): Child[] => [
    h("p", { class: "good", role: "status" }, typeof outcome === "string" && outcome !== "" && outcome),
    outcome instanceof Error && explain(outcome),
    h(
      "section",
      {},
      h("h2", {}, "Running"),
      listing(
        running,
        {
          ...asker,
          Time: (each) => elapsed(each.seconds),
          Memory: (each) => bytes(each.memoryBytes),
          Action: (each) => button("Cancel", () => cancel(each.id)),
        },
        "No query is running.",
        (each) => each.id,
      ),
    ),
    h(
      "section",
      {},
      h("h2", {}, "Costliest of the last three hours"),
      listing(
        costliest,
        {
          ...asker,
          "Total time": (each) => elapsed(each.seconds),
          Runs: (each) => `${count(each.runs)}${each.failures ? `, ${count(each.failures)} failed` : ""}`,
          Longest: (each) => elapsed(each.secondsMax),
          Samples: (each) => count(each.samplesMax),
          Memory: (each) => bytes(each.memoryBytesMax),
        },
        "No query has ended yet.",
        (each) => JSON.stringify(each.asked),
      ),
    ),
    h(
      "p",
      { class: "quiet" },
      "Only administrators see the queries of other users. Samples and memory are the most that one run took.",
    ),
  ];
  const view = new ReportView(() => "cluster/queries", draw);
  return view;
}
