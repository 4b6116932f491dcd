/**
 * The editor of expressions, by CodeMirror and Prometheus's own support of PromQL. It is a file of its own that comes after the
 * page. In a shadow root its styles need no permission by the content policy.
 */
import {
  acceptCompletion,
  autocompletion,
  closeBrackets,
  closeBracketsKeymap,
  closeCompletion,
  completionKeymap,
  completionStatus,
  selectedCompletion,
  selectedCompletionIndex,
} from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, insertNewlineAndIndent } from "@codemirror/commands";
import { bracketMatching, forceParsing, HighlightStyle, indentOnInput, syntaxHighlighting } from "@codemirror/language";
import { lintKeymap } from "@codemirror/lint";
import { EditorState, Prec } from "@codemirror/state";
import { EditorView, keymap, placeholder } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { PromQLExtension } from "@prometheus-io/codemirror-promql";
import { tenantHeader } from "../lib/tenant";
import type { Families } from "../metrics/families";

export interface Options {
  text: string;
  selection: [from: number, to: number];
  label: string;
  hint: string;
  families: () => Promise<Families>;
  run: () => void;
  changed: () => void;
}

export interface Editor {
  text(): string;
  set(text: string): void;
  focus(): void;
}

const colors = HighlightStyle.define([
  { tag: tags.number, color: "var(--code-number)" },
  { tag: tags.string, color: "var(--code-string)" },
  { tag: tags.labelName, color: "var(--code-label)" },
  { tag: [tags.keyword, tags.function(tags.variableName), tags.operatorKeyword], color: "var(--code-word)" },
  { tag: tags.modifier, color: "var(--code-word)" },
  { tag: tags.comment, color: "var(--quiet)", fontStyle: "italic" },
  { tag: tags.invalid, color: "var(--bad)" },
]);

const look = EditorView.theme({
  "&": { fontSize: "14px", background: "none", color: "var(--ink)" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.5", maxHeight: "40vh" },
  ".cm-content": { padding: "7px 0", caretColor: "var(--ink)" },
  ".cm-line": { padding: "0 10px" },
  ".cm-placeholder": { color: "var(--quiet)" },
  "&.cm-focused .cm-matchingBracket": { background: "var(--mark)" },
  ".cm-tooltip": {
    background: "var(--paper)",
    border: "1px solid var(--line)",
    borderRadius: "6px",
    boxShadow: "var(--shadow)",
    color: "var(--ink)",
  },
  ".cm-tooltip.cm-tooltip-autocomplete > ul": {
    fontFamily: "var(--mono)",
    fontSize: "13px",
    maxHeight: "20em",
    maxWidth: "min(90vw, 46em)",
  },
  ".cm-tooltip.cm-tooltip-autocomplete > ul > li": { padding: "3px 10px" },
  ".cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]": { background: "var(--accent)", color: "var(--on-accent)" },
  ".cm-completionMatchedText": { textDecoration: "none", fontWeight: "600" },
  ".cm-completionDetail": { marginLeft: "1.5em", fontStyle: "normal", opacity: "0.7" },
  ".cm-completionIcon": { display: "none" },
  ".cm-completionInfo": { padding: "6px 10px", maxWidth: "26em", fontFamily: "var(--sans)", fontSize: "13px" },
  // Its own wave is a picture in an address, which the content policy refuses.
  ".cm-lintRange.cm-lintRange-error": {
    backgroundImage: "none",
    textDecoration: "underline wavy var(--bad)",
    textUnderlineOffset: "3px",
  },
  ".cm-lintRange.cm-lintRange-warning": {
    backgroundImage: "none",
    textDecoration: "underline wavy var(--warn)",
    textUnderlineOffset: "3px",
  },
  ".cm-diagnostic": { fontFamily: "var(--sans)", fontSize: "13px", padding: "6px 10px" },
  ".cm-diagnostic-error": { borderLeft: "3px solid var(--bad)" },
  ".cm-diagnostic-warning": { borderLeft: "3px solid var(--warn)" },
});

export function create(host: HTMLElement, options: Options): Editor {
  const root = host.attachShadow({ mode: "open" });
  const promql = new PromQLExtension().setComplete({
    remote: {
      url: "",
      apiPrefix: "api/v1",
      // Help and types are what the page knows of metrics: more than what senders have told. The rest needs no majority.
      fetchFn: async (input, init) => {
        const path = String(input);
        if (path.endsWith("/metadata")) return Response.json({ status: "success", data: await known(options) });
        const headers = { ...Object.fromEntries(new Headers(init?.headers)), ...tenantHeader };
        return fetch(`${path}${path.includes("?") ? "&" : "?"}consistency=stale&lookup=true`, { ...init, headers });
      },
    },
    maxMetricsMetadata: 50_000,
  });
  // A busy machine may not have parsed all of the text yet, and the rest would count as an error.
  const lint = promql.getLinter().promQL();
  promql.setLinter({ promQL: () => (view) => (forceParsing(view, view.state.doc.length, 1000) ? lint(view) : []) });

  /** Enter takes what is proposed for a word that is begun, or was looked for by arrows. Otherwise it runs the query. */
  const enter = (view: EditorView): boolean => {
    const { state } = view;
    const proposed = completionStatus(state) === "active" ? selectedCompletion(state) : null;
    const before = state.sliceDoc(0, state.selection.main.head);
    const isWanted = /[\w:.]$/.test(before) || (selectedCompletionIndex(state) ?? 0) > 0;
    if (proposed && isWanted && !before.endsWith(proposed.label) && acceptCompletion(view)) return true;
    closeCompletion(view); // also what is still on its way: it would cover the answer
    options.run();
    return true;
  };

  const view = new EditorView({
    root,
    parent: root,
    state: EditorState.create({
      doc: options.text,
      selection: { anchor: options.selection[0], head: options.selection[1] },
      extensions: [
        Prec.highest(
          keymap.of([
            { key: "Enter", run: enter },
            { key: "Mod-Enter", run: enter },
            { key: "Shift-Enter", run: insertNewlineAndIndent },
            { key: "Tab", run: acceptCompletion },
          ]),
        ),
        history(),
        indentOnInput(),
        bracketMatching(),
        closeBrackets(),
        autocompletion({ icons: false }),
        keymap.of([...closeBracketsKeymap, ...completionKeymap, ...historyKeymap, ...lintKeymap, ...defaultKeymap]),
        promql.asExtension(),
        syntaxHighlighting(colors),
        look,
        placeholder(options.hint),
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ "aria-label": options.label }),
        EditorView.updateListener.of((update) => {
          if (update.docChanged) options.changed();
        }),
      ],
    }),
  });
  return {
    text: () => view.state.doc.toString(),
    set: (text) =>
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text }, selection: { anchor: text.length } }),
    focus: () => view.focus(),
  };
}

async function known({ families }: Options): Promise<Record<string, { type: string; help: string }[]>> {
  return Object.fromEntries([...(await families())].map(([name, { type, help }]) => [name, [{ type, help }]]));
}
