/** Asks queries by way of the worker. */
import { NoAnswer, Refusal } from "../lib/api";
import { withTenant } from "../lib/tenant";
import type { Answer, Asked, Curves, Grid, Reply, Rows } from "./answers";

const waiting = new Map<number, (reply: Reply["answer"]) => void>();
let worker: Worker | null = null;
let last = 0;

function started(): Worker {
  if (worker) return worker;
  worker = new Worker(`worker.js${withTenant("")}`, { type: "module" });
  worker.addEventListener("message", ({ data }: MessageEvent<Reply>) => {
    waiting.get(data.id)?.(data.answer);
    waiting.delete(data.id);
  });
  worker.addEventListener("error", () => {
    for (const tell of waiting.values())
      tell({ kind: "failure", message: "The page's worker.js could not be loaded from this node", status: null });
    waiting.clear();
    worker = null;
  });
  return worker;
}

function put(address: string, grid: Grid | null, signal: AbortSignal): Promise<Answer> {
  const id = ++last;
  return new Promise((done, failed) => {
    waiting.set(id, (answer) => {
      if (answer.kind !== "failure") done(answer);
      else if (answer.status === null) failed(new NoAnswer(answer.message));
      else failed(new Refusal(answer.message, answer.status === 503, answer.status));
    });
    signal.addEventListener("abort", () => started().postMessage({ cancel: id }));
    started().postMessage({ id, address, grid } satisfies Asked);
  });
}

/** How sure an answer has to be: all that was acknowledged, or only what this node has. */
export type Consistency = "linearizable" | "stale";

export function askRange(query: string, grid: Grid, consistency: Consistency, signal: AbortSignal): Promise<Curves> {
  const { start, step, size } = grid;
  const parameters = { query, start: String(start), end: String(start + step * (size - 1)), step: String(step), consistency };
  return put(`api/v1/query_range?${new URLSearchParams(parameters)}`, grid, signal) as Promise<Curves>;
}

export function askInstant(query: string, time: number, consistency: Consistency, signal: AbortSignal): Promise<Rows> {
  return put(`api/v1/query?${new URLSearchParams({ query, time: String(time), consistency })}`, null, signal) as Promise<Rows>;
}
