/** The node's API. Addresses are relative, so that the page works behind a proxy, too. */
import { tenantHeader } from "./tenant";

export type Labels = Record<string, string>;

/** What a node answered instead of data, in its own words. */
export class Refusal extends Error {
  constructor(
    words: string,
    /** It can't answer now, because of others. */
    readonly isUnavailable = false,
    /** Of HTTP. */
    readonly status = isUnavailable ? 503 : 400,
  ) {
    super(words);
  }
}

/** Nothing came back at all: the node is gone, or the way to it is. */
export class NoAnswer extends Error {}

const PATIENCE_MS = 130_000; // a query may take two minutes

export const get = (path: string, signal?: AbortSignal): Promise<Response> => request(path, { headers: tenantHeader }, signal);

/** Any request. It fails with a {@link Refusal} or with {@link NoAnswer}, unless it is aborted. */
export async function request(path: string, options: RequestInit, signal?: AbortSignal): Promise<Response> {
  const patience = AbortSignal.timeout(PATIENCE_MS);
  let answer: Response;
  try {
    answer = await fetch(path, { ...options, signal: signal ? AbortSignal.any([signal, patience]) : patience });
  } catch (failure) {
    if (signal?.aborted && signal.reason?.name !== "TimeoutError") throw failure;
    throw new NoAnswer("No answer from this node");
  }
  if (answer.ok) return answer;
  throw await failureOf(answer);
}

async function failureOf(answer: Response): Promise<Error> {
  const { status } = answer;
  // No node answers with a web page or with these two statuses, but a proxy does whose node is gone.
  const isPage = answer.headers.get("Content-Type")?.startsWith("text/html");
  if (status === 502 || status === 504 || (status === 503 && isPage)) {
    return new NoAnswer(`No answer from this node: a proxy before it gave status ${status}`);
  }
  let words = isPage ? "" : (await answer.text().catch(() => "")).trim();
  try {
    words = JSON.parse(words).error ?? words;
  } catch {
    // plain text, then
  }
  return new Refusal(words || `status ${status}`, status === 503, status);
}

type Parameters = Record<string, string | number | string[]>;

function address(path: string, parameters: Parameters): string {
  const all = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    for (const each of Array.isArray(value) ? value : [value]) all.append(name, String(each));
  }
  return `api/v1/${path}${all.size > 0 ? `?${all}` : ""}`;
}

/** An answer that is the object itself, as below `cluster/`. */
export async function ask<T>(path: string, parameters: Parameters = {}, signal?: AbortSignal): Promise<T> {
  return (await get(address(path, parameters), signal)).json();
}

/** An answer in Prometheus's envelope. */
export async function askData<T>(path: string, parameters: Parameters = {}, signal?: AbortSignal): Promise<T> {
  return (await ask<{ data: T }>(path, parameters, signal)).data;
}

export interface Vector {
  result: { metric: Labels; value: [number, string] }[];
}

/** The values of an instant query that the page asks for itself, which does not count as reading a metric. */
export async function values(query: string, more: Parameters = {}): Promise<{ metric: Labels; value: number }[]> {
  const { result } = await askData<Vector>("query", { query, lookup: "true", ...more });
  return result.map(({ metric, value }) => ({ metric, value: toNumber(value[1]) }));
}

/** Prometheus writes infinity its own way. */
export const toNumber = (text: string): number =>
  text === "+Inf" || text === "Inf" ? Infinity : text === "-Inf" ? -Infinity : Number(text);
