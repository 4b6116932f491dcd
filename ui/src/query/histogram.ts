/** A native histogram in a table's cell. */
import { h } from "../lib/dom";
import { many, plain, short } from "../lib/format";
import type { Bucket, Histogram } from "./answers";
import { QUANTILES, quantile } from "./quantile";

const bucketText = ([low, high, each]: Bucket) => `${plain(each)} from ${short(low)} to ${short(high)}`;

/** Count, mean and quantiles, and the buckets as bars and in words. */
export function histogramElement(histogram: Histogram): HTMLElement {
  const { count, sum, buckets } = histogram;
  // Arithmetic on histograms gives counts of any sign and size.
  const most = Math.max(Number.MIN_VALUE, ...buckets.map(([, , each]) => Math.abs(each)).filter(Number.isFinite));
  const facts = [
    ["count", plain(count)],
    ["mean", short(sum / count)],
    ...QUANTILES.map((share) => [`p${share * 100}`, short(quantile(histogram, share))]),
  ];
  const bars = buckets.map((bucket) => {
    const bar = h("i", { class: !(bucket[2] >= 0) && "odd", title: bucketText(bucket) });
    bar.style.height = `${Math.max(4, 100 * Math.min(1, Math.abs(bucket[2]) / most || 0))}%`;
    return bar;
  });
  return h(
    "div",
    { class: "histogram" },
    h(
      "div",
      { class: "facts" },
      ...facts.map(([name, value]) => h("span", {}, h("span", { class: "quiet" }, `${name} `), value)),
    ),
    h("div", { class: "bars", "aria-hidden": "true" }, ...bars),
    h(
      "details",
      {},
      h("summary", { class: "quiet" }, many(buckets.length, "bucket")),
      h("pre", {}, buckets.map(bucketText).join("\n")),
    ),
  );
}
