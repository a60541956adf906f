import { autocompletion, type CompletionContext } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { HighlightStyle, type IndentContext, indentService, syntaxHighlighting } from "@codemirror/language";
import { type Diagnostic, lintGutter, setDiagnostics } from "@codemirror/lint";
import { Transaction } from "@codemirror/state";
import { EditorView, highlightActiveLine, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { propose, type Schema } from "./completion";
import type { Remark } from "./useRemarks";

export interface RichEditor {
  setText: (text: string) => void;
  setRemarks: (remarks: Remark[]) => void;
  goTo: (line: number) => void;
  close: () => void;
}

const colours = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--accent)" },
  { tag: tags.string, class: "good text" },
  { tag: [tags.labelName, tags.typeName], class: "warn text" },
  { tag: [tags.comment, tags.separator, tags.punctuation], color: "var(--muted)" },
]);

let schema: Schema | undefined;

/** Tab has no binding, so it leaves the editor. Ctrl+] and Ctrl+[ indent. */
export function openEditor(parent: HTMLElement, text: string, onChange: (text: string) => void): RichEditor {
  const view = new EditorView({
    parent,
    doc: text,
    extensions: [
      [lintGutter(), lineNumbers(), highlightActiveLine(), highlightSpecialChars()],
      [history(), keymap.of([...defaultKeymap, ...historyKeymap])],
      [
        yaml(),
        indentService.of(indentAfterKey),
        syntaxHighlighting(colours),
        autocompletion({ override: [complete], icons: false }),
      ],
      EditorView.contentAttributes.of({ "aria-label": "compose.yaml", tabindex: "0" }),
      EditorView.updateListener.of(({ docChanged, transactions, state }) => {
        if (docChanged && !transactions.some((one) => one.annotation(Transaction.remote))) onChange(`${state.doc}`);
      }),
    ],
  });
  return {
    setText: (wanted) => replaceText(view, wanted),
    setRemarks: (remarks) =>
      view.dispatch(
        setDiagnostics(
          view.state,
          remarks.flatMap((one) => locate(view, one)),
        ),
      ),
    goTo: (line) => {
      const anchor = view.state.doc.line(Math.min(line, view.state.doc.lines)).to;
      view.dispatch({ selection: { anchor }, scrollIntoView: true });
      view.focus();
    },
    close: () => view.destroy(),
  };
}

// Only the differing middle is replaced, so that the cursor keeps its place. Undo must not take back the changes of
// somebody else, because the draft would then revert them without a word.
function replaceText(view: EditorView, wanted: string): void {
  const old = `${view.state.doc}`;
  if (old === wanted) return;
  const shorter = Math.min(old.length, wanted.length);
  let [from, tail] = [0, 0];
  while (from < shorter && old[from] === wanted[from]) from++;
  while (from + tail < shorter && old.at(-1 - tail) === wanted.at(-1 - tail)) tail++;
  view.dispatch({
    changes: { from, to: old.length - tail, insert: wanted.slice(from, wanted.length - tail) },
    annotations: [Transaction.remote.of(true), Transaction.addToHistory.of(false)],
  });
}

// The YAML package indents only after a key that already has a value.
function indentAfterKey(context: IndentContext, position: number): number | undefined {
  const lead = /^([ -]*)[^#]*: *$/.exec(context.lineAt(position, -1).text)?.[1];
  return lead === undefined || context.simulatedBreak !== position ? undefined : lead.length + 2;
}

function locate({ state: { doc } }: EditorView, { line, column, severity, text }: Remark): Diagnostic[] {
  if (line < 1) return [];
  const { from, to } = doc.line(Math.min(line, doc.lines));
  const start = from + Math.max(0, column - 1);
  return [{ from: start < to ? start : from, to, severity, message: text }];
}

async function complete(context: CompletionContext) {
  const word = context.matchBefore(/[\w.-]*/);
  if (!word || (!/\w/.test(word.text) && !context.explicit)) return null;
  schema ??= await fetch("compose.schema.json", { signal: AbortSignal.timeout(10_000) })
    .then((response) => (response.ok ? response.json() : undefined))
    .catch(() => undefined);
  const options = propose(schema ?? {}, context.state.sliceDoc(0, context.pos));
  return { from: word.from, options, validFor: /^[\w.-]*$/ };
}
