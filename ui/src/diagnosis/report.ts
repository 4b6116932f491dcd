/** What the views of reports about all nodes share. */
import { ask } from "../lib/api";
import { h, put } from "../lib/dom";
import { clock } from "../lib/format";

export interface Caller {
  user: string;
  label: string;
  address: string;
  agent: string;
}

export class ReportView<T extends { silentNodes: string[] }> {
  readonly element: HTMLElement;
  private readonly failure = h("p", { class: "bad", role: "alert", hidden: true });
  private readonly body = h("div", {}, h("p", { class: "quiet", role: "status" }, "Asking all nodes…"));
  private answeredAt = 0;
  private asked = 0;

  constructor(
    private readonly path: () => string,
    private readonly draw: (report: T) => HTMLElement[],
    ...above: HTMLElement[]
  ) {
    this.element = h("div", { class: "report" }, ...above, this.failure, this.body);
  }

  /** Leaves text alone that is being copied. */
  async refresh(): Promise<void> {
    if (getSelection()?.isCollapsed !== false) await this.show();
  }

  async show(): Promise<void> {
    const turn = ++this.asked;
    try {
      const report = await ask<T>(this.path());
      if (turn !== this.asked) return;
      this.answeredAt = Date.now() / 1000;
      this.failure.hidden = true;
      const silent = report.silentNodes.join(", ");
      put(
        this.body,
        silent !== "" && h("p", { class: "warning" }, `This lacks the nodes that did not answer: ${silent}`),
        ...this.draw(report),
      );
    } catch (failure) {
      if (this.answeredAt === 0) put(this.body);
      this.failure.hidden = false;
      put(this.failure, (failure as Error).message, this.answeredAt > 0 && `. Showing the state of ${clock(this.answeredAt)}`);
    }
  }
}

/** The node's own advice, in which backticks mark commands. */
export const advice = (text: string): HTMLElement =>
  h("p", { class: "quiet" }, ...text.split("`").map((part, place) => (place % 2 ? h("code", {}, part) : part)));

export function callerText({ user, label, address }: Caller): string {
  const who = [user && `user ${user}`, label].filter(Boolean).join(" ");
  return who ? `${who} at ${address}` : address;
}
