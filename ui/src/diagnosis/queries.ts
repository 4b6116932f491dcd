import { button, h, put } from "../lib/dom";
import { bytes, count, elapsed } from "../lib/format";
import { listing } from "../lib/listing";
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
  const told = h("p", { role: "status" });
  const cancel = async (id: string): Promise<void> => {
    // Without the tenant's header: only the operator may cancel.
    const answer = await fetch(`api/v1/cluster/queries/cancel?id=${encodeURIComponent(id)}`, { method: "POST" }).catch(
      () => null,
    );
    told.className = answer?.ok ? "good" : "bad";
    put(told, answer ? await answer.text() : "No answer from this node");
    await view.show();
  };
  const draw = ({ running, costliest }: Queries): HTMLElement[] => [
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
      ),
    ),
    h(
      "p",
      { class: "quiet" },
      "Only administrators see the queries of other users. Samples and memory are the most that one run took.",
    ),
  ];
  const view = new ReportView(() => "cluster/queries", draw, told);
  return view;
}
