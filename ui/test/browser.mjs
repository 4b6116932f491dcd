// What the tests in a real browser share. Importing this gives each test a fresh page of a running demo.
//   NODE=http://127.0.0.1:9090 ui/test/run     CHROMIUM: the browser, if it is not at /usr/bin/chromium
import assert from "node:assert/strict";
import { after, afterEach, before, beforeEach } from "node:test";
import { launch } from "./chromium.mjs";

export const node = process.env.NODE ?? "http://127.0.0.1:9090";
const MANY = 10_000;
export const MARKUP = "<img src=x onerror=alert(1)>";
let browser;
export let page;
let troubles;

before(async () => {
  await write();
  browser = await launch();
});

after(() => browser?.close());

beforeEach(async () => {
  const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, timezoneId: "Europe/Berlin" });
  context.setDefaultTimeout(60_000);
  page = await context.newPage();
  troubles = [];
  page.on("pageerror", (failure) => troubles.push(String(failure.stack)));
  // Chromium itself gives typed text the style of what it replaces, which the policy refuses and nobody misses.
  await page.exposeFunction("refused", (what) => troubles.push(what));
  await page.addInitScript(() => {
    addEventListener("securitypolicyviolation", (event) => {
      const target = event.composedPath()[0];
      if (!target.closest?.("[contenteditable]"))
        window.refused(`${event.violatedDirective} ${event.blockedURI} ${target.outerHTML}`);
    });
  });
  page.on("request", (request) => {
    if (!request.url().startsWith(node) && !request.url().startsWith("data:")) troubles.push(`asked ${request.url()}`);
  });
});

afterEach(async () => {
  await page.context().close();
  assert.deepEqual(troubles, []);
});

/** The nodes write no metric with many series by themselves. */
async function write() {
  const now = Date.now();
  const many = Array.from(
    { length: MANY },
    (_, i) => `many_things{shelf="s${i % 100}",item="i${i}"} ${(i * 7919) % 10007} ${now}`,
  );
  await post("import/prometheus", "text/plain", [...many, ""].join("\n"));
}

export async function post(path, type, body) {
  const answer = await fetch(`${node}/api/v1/${path}`, { method: "POST", headers: { "Content-Type": type }, body });
  assert.ok(answer.ok, `${answer.status} ${await answer.text()}`);
}

export const open = (address) => page.goto(node + address);
export const editor = (place = 0) => page.locator(".cm-content").nth(place);
export const told = (place = 0) => page.locator(".told").nth(place);
export const rows = () => page.locator(".legend tbody tr");
export const plot = () => page.locator(".u-over").first();
export const field = (name) => page.getByRole("textbox", { name, exact: true });
export const click = (name) => page.getByRole("button", { name, exact: true }).first().click();
export const see = (text) => page.getByText(text).first().waitFor();
export const link = (parameters) => `/graph?${new URLSearchParams(parameters)}`;

export async function type(text) {
  await editor().click();
  await page.keyboard.press("Control+a");
  await page.keyboard.type(text);
}

export async function until(what, isSo) {
  for (const end = Date.now() + 60_000; Date.now() < end;) {
    if (await isSo()) return;
    await new Promise((done) => setTimeout(done, 50));
  }
  assert.fail(`not within a minute: ${what}`);
}

export const becomes = (read, wanted) => until(`${read} to be ${wanted}`, async () => (await read()) === wanted);

export const addressed = (text) =>
  until(`${text} in ${page.url()}`, () => decodeURIComponent(page.url().replaceAll("+", " ")).includes(text));

/** Answers the requests for a path below api/v1 with whatever the function then returns. */
export const answer = (path, json) =>
  page.route(
    (url) => url.pathname === `/api/v1/${path}`,
    async (route) => route.fulfill({ json: await json(new URL(route.request().url()).searchParams) }),
  );

/** Lets the page's timers fire until something is so. It needs `page.clock.install()` before the page is opened. */
export const refreshUntil = (what, isSo) =>
  until(what, async () => {
    if (await isSo()) return true;
    await page.clock.fastForward(5000);
    return false;
  });

export const refreshUntilSeen = (text) => refreshUntil(text, async () => (await page.getByText(text).count()) > 0);

/** Whether something of this color is drawn. */
export const drawn = (color) =>
  page.evaluate((wanted) => {
    const canvas = document.querySelector(".graph canvas");
    const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
    const parts = [1, 3, 5].map((place) => Number.parseInt(wanted.slice(place, place + 2), 16));
    let found = 0;
    for (let i = 0; i < data.length; i += 4) {
      if (data[i + 3] > 200 && parts.every((part, place) => Math.abs(part - data[i + place]) < 12)) found++;
    }
    return found;
  }, color);
