/** How the cluster stands, above every view: in a few words and, on a bad day, with the next step. */
import { Refusal } from "../lib/api";
import { byId, h } from "../lib/dom";
import { clock } from "../lib/format";
import type { Latest } from "../lib/latest";
import { refresh } from "../lib/steady";
import { explain, troubleOf } from "../lib/trouble";
import { type Cluster, leaderless, type Summary, summary } from "./state";

interface Standing {
  text: string;
  mood: Summary["mood"] | "quiet";
  /** What keeps every view from working. */
  trouble?: Error;
}

function ofFailure(failure: Error, answeredAt: number): Standing {
  const bad = (text: string): Standing => ({ text, mood: "bad", trouble: failure });
  switch (troubleOf(failure)) {
    case "no answer":
      return bad(answeredAt > 0 ? `This node has not answered since ${clock(answeredAt)}` : "This node does not answer");
    case "signed out":
      return bad("You are signed out");
    case "forbidden": // the other views may work, and the cluster's has the reason
      return { text: "You may not see the cluster", mood: "quiet" };
    case "not ready":
      return { text: "This node is not ready", mood: "warn", trouble: failure };
    default:
      return bad("This node can't tell how the cluster stands");
  }
}

function ofState(state: Cluster): Standing {
  const told = summary(state);
  const { status, placement } = state;
  if (leaderless(state).length > 0 || placement?.leader === null) return { ...told, trouble: new Refusal(told.text, true) };
  return status.ready ? told : { ...told, trouble: new Refusal(`this node is not ready: ${status.reason}`, true) };
}

/** Returns the words of the summary. */
export function showStanding({ value, failure, answeredAt }: Latest<Cluster>): string {
  const { text, mood, trouble } = failure ? ofFailure(failure, answeredAt) : ofState(value!);
  byId("summary").className = mood;
  refresh(byId("summary"), h("a", { href: "#cluster" }, text));
  refresh(byId("trouble"), trouble && explain(trouble));
  return text;
}
