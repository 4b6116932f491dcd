/** Fetches and takes apart answers beside the page, which stays awake meanwhile: they may have millions of samples. */
import { get, type Labels, NoAnswer, Refusal, toNumber } from "../lib/api";
import type { Answer, Asked, Bucket, Curves, Failure, Grid, Histogram, Reply, Row, Rows } from "./answers";
import { QUANTILES, quantile } from "./quantile";

interface RawHistogram {
  count: string;
  sum: string;
  buckets?: [number, string, string, string][];
}

interface RawSeries {
  metric: Labels;
  value?: [number, string];
  values?: [number, string][];
  histogram?: [number, RawHistogram];
  histograms?: [number, RawHistogram][];
}

interface Body {
  data: { resultType: string; result: RawSeries[] | [number, string] };
  warnings?: string[];
  infos?: string[];
}

const running = new Map<number, AbortController>();

self.addEventListener("message", async ({ data }: MessageEvent<Asked | { cancel: number }>) => {
  if ("cancel" in data) {
    running.get(data.cancel)?.abort();
    return;
  }
  const control = new AbortController();
  running.set(data.id, control);
  let answer: Answer | Failure;
  try {
    const text = await (await get(data.address, control.signal)).text().catch(() => {
      throw new NoAnswer("The answer of this node broke off");
    });
    const body = JSON.parse(text) as Body;
    const told = { warnings: body.warnings ?? [], infos: body.infos ?? [], bytes: text.length };
    answer = data.grid ? { ...curves(body.data.result as RawSeries[], data.grid), ...told } : { ...rows(body.data), ...told };
  } catch (failure) {
    const status = failure instanceof NoAnswer ? null : failure instanceof Refusal ? failure.status : 200;
    answer = { kind: "failure", message: (failure as Error).message, status };
  }
  running.delete(data.id);
  const reply: Reply = { id: data.id, answer };
  self.postMessage(reply, { transfer: answer.kind === "curves" ? [answer.values.buffer] : [] });
});

function histogramOf({ count, sum, buckets = [] }: RawHistogram): Histogram {
  return {
    count: toNumber(count),
    sum: toNumber(sum),
    buckets: buckets.map(([, low, high, each]): Bucket => [toNumber(low), toNumber(high), toNumber(each)]),
  };
}

function curves(result: RawSeries[], grid: Grid): Pick<Curves, "kind" | "grid" | "curves" | "values" | "histograms"> {
  const ofHistograms = result.filter((series) => series.histograms);
  const plain = result.filter((series) => series.values);
  const all: Curves["curves"] = [];
  const values = new Float64Array((plain.length + ofHistograms.length * QUANTILES.length) * grid.size).fill(NaN);
  const place = (time: number) => Math.round((time - grid.start) / grid.step);
  const add = <T>(labels: Labels, samples: [number, T][], read: (sample: T) => number) => {
    const begin = all.length * grid.size;
    const nans: number[] = [];
    for (const [time, sample] of samples) {
      const value = read(sample);
      values[begin + place(time)] = value;
      if (Number.isNaN(value)) nans.push(place(time));
    }
    all.push({ labels, nans });
  };
  for (const series of plain) add(series.metric, series.values!, toNumber);
  // No two curves may end up with the same labels, by which the legend and the colors know them.
  let name = "quantile";
  while (result.some((series) => Object.hasOwn(series.metric, name))) name = `_${name}`;
  for (const series of ofHistograms) {
    const read = series.histograms!.map(([time, raw]): [number, Histogram] => [time, histogramOf(raw)]);
    for (const share of QUANTILES) add({ ...series.metric, [name]: String(share) }, read, (each) => quantile(each, share));
  }
  return { kind: "curves", grid, curves: all, values, histograms: ofHistograms.length };
}

function rows({ resultType, result }: Body["data"]): Pick<Rows, "kind" | "rows"> {
  if (resultType === "scalar" || resultType === "string") {
    return { kind: "rows", rows: [{ labels: {}, samples: [result as [number, string]] }] };
  }
  return {
    kind: "rows",
    rows: (result as RawSeries[]).map((series): Row => {
      const last = series.histogram ?? series.histograms?.at(-1);
      return {
        labels: series.metric,
        samples: series.value ? [series.value] : (series.values ?? []),
        ...(last && { histogram: histogramOf(last[1]) }),
      };
    }),
  };
}
