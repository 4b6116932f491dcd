/** What the views of reports about all nodes share. */
import { ask } from "../lib/api";
import { type Child, h, update } from "../lib/dom";
import { Latest } from "../lib/latest";
import { refresh } from "../lib/steady";
import { withCode } from "../lib/trouble";

export interface Caller {
  user: string;
  label: string;
  address: string;
  agent: string;
}

export class ReportView<T extends { silentNodes: string[] }> {
  readonly element: HTMLElement;
  private readonly body = h("div");
  private readonly latest = new Latest(
    async () => {
      const path = this.path();
      return { path, report: await ask<T>(path) };
    },
    () => this.redraw(),
  );
  private drawnPath: string | undefined;

  constructor(
    private readonly path: () => string,
    private readonly draw: (report: T) => Child[],
    ...above: HTMLElement[]
  ) {
    this.element = h("div", { class: "report" }, ...above, this.body);
    this.redraw();
  }

  open(): Promise<void> {
    return this.latest.load();
  }

  refresh(): Promise<void> {
    return this.latest.refresh();
  }

  redraw(): void {
    const path = this.latest.value?.path;
    // Another path means that the user has searched or chosen, and so expects other rows.
    (path === this.drawnPath ? refresh : update)(
      this.body,
      ...this.latest.drawn(({ report }) => [
        report.silentNodes.length > 0 &&
          h("p", { class: "warning" }, `This lacks the nodes that did not answer: ${report.silentNodes.join(", ")}`),
        ...this.draw(report),
      ]),
    );
    this.drawnPath = path;
  }
}

/** The node's own advice. */
export const advice = (text: string): HTMLElement => h("p", { class: "quiet" }, ...withCode(text));

export function callerText({ user, label, address }: Caller): string {
  const who = [user && `user ${user}`, label].filter(Boolean).join(" ");
  return who ? `${who} at ${address}` : address;
}
