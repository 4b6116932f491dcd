// Answers to the page's queries that a test makes up, and what the tests of results look at.
import { link, open, page, until } from "./browser.mjs";

const text = (value) => (value === Infinity ? "+Inf" : value === -Infinity ? "-Inf" : String(value));

/**
 * Answers every query with what `series()` gives at the moment: labels, and values that repeat along the range so that the last of
 * them is the newest. Null is no sample.
 */
export function answerWith(series, more = () => ({})) {
  return page.context().route(/api\/v1\/query(_range)?\?(?!.*lookup)/, async (route) => {
    const asked = Object.fromEntries(new URL(route.request().url()).searchParams);
    const size = asked.step ? Math.round((asked.end - asked.start) / asked.step) + 1 : 1;
    const result = (await series(asked)).map(([metric, ...values]) => {
      const samples = Array.from({ length: size }, (_, place) => [
        Number(asked.time ?? Number(asked.start) + place * asked.step),
        values.at((place - size) % values.length),
      ])
        .filter(([, value]) => value !== null)
        .map(([at, value]) => [at, text(value)]);
      return asked.step ? { metric, values: samples } : { metric, value: samples[0] };
    });
    await route.fulfill({
      json: { status: "success", data: { resultType: asked.step ? "matrix" : "vector", result }, ...more() },
    });
  });
}

export const settled = () =>
  until("a result", async () => (await page.locator(".panel:not(.asking) .answer:not(.old, :empty)").count()) > 0);

export async function openQuery(tab, more = {}) {
  await open(link({ "g0.expr": "things", "g0.tab": tab, "g0.range_input": "1m", "g0.step_input": "5", ...more }));
  await page.locator(".cm-content").first().waitFor();
  await settled();
}

/** Runs the query as the timer does, without moving the pointer or the focus. */
export async function runAgain() {
  await page.getByRole("button", { name: "Run", exact: true }).dispatchEvent("click");
  await settled();
}

/** The texts of a column of the legend or the table, counted from 1. */
export const column = (place) => page.locator(`.answer tbody td:nth-child(${place})`).allTextContents();
