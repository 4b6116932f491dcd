/** Why a request has failed, and what the user can do next. */
import { NoAnswer, Refusal } from "./api";
import { type Child, h } from "./dom";
import { otherNodes } from "./nodes";

export type Trouble = "no answer" | "signed out" | "forbidden" | "not ready" | "no majority" | "unavailable" | "other";

/** A node has no codes for the kinds of 503, so its words tell them apart. */
export function troubleOf(failure: Error): Trouble {
  if (failure instanceof NoAnswer) return "no answer";
  if (!(failure instanceof Refusal)) return "other";
  if (failure.status === 401) return "signed out";
  if (failure.status === 403) return "forbidden";
  if (!failure.isUnavailable) return "other";
  if (/no leader|majority|consistency=stale/i.test(failure.message)) return "no majority";
  return /not ready|does not know yet/.test(failure.message) ? "not ready" : "unavailable";
}

/** Text in which backticks mark commands, as in a node's advice. */
export const withCode = (text: string): Child[] => text.split("`").map((part, place) => (place % 2 ? h("code", {}, part) : part));

const REPORT = "To ask for help, attach the file that `raft-tsdb report` writes.";

/** Empty where the node's own words say it all, as for a mistake in a query. */
function nextStep(failure: Error): Child[] {
  switch (troubleOf(failure)) {
    case "no answer":
      return ["Check that it runs, and read its log. ", ...otherNodes()];
    case "signed out":
      return ["Load the page again, and sign in with a user's name and secret. Yours may have been changed or removed."];
    case "forbidden":
      return /^user |^the token /.test(failure.message)
        ? withCode("Sign in as another user, or ask an administrator, who sets roles and tenants with `raft-tsdb user`.")
        : [];
    case "not ready":
      return ["A node that starts needs a while to catch up. If this goes on, read its log. ", ...otherNodes()];
    case "no majority":
      return withCode(
        "Start the nodes that are down, or mend the network: `raft-tsdb status` shows which are missing. " +
          `If most of them are lost for good, see \`raft-tsdb recover --help\`. ${REPORT}`,
      );
    case "unavailable":
      return withCode("Try again in a moment. If this goes on, `raft-tsdb overview` shows what the cluster lacks.");
    case "other":
      return failure instanceof Refusal && failure.status >= 500 ? withCode(`The node's log has more. ${REPORT}`) : [];
  }
}

/** An alert with the reason and the next step. */
export function explain(failure: Error): HTMLElement {
  const next = nextStep(failure);
  return h(
    "div",
    { class: "trouble", role: "alert" },
    h("p", { class: "bad" }, failure.message),
    next.length > 0 && h("p", {}, ...next),
  );
}
