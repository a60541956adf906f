import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { describeError } from "../api/client";
import { riskStore } from "../api/risks";
import { Store } from "../api/Store";
import { refreshAll } from "../api/useCall";
import { collectWarnings } from "../api/warnings";
import { Advice } from "./Advice";
import { Field, Form, type Values } from "./Form";
import { formatCommand } from "./format";
import { Notice, Warnings } from "./Loaded";
import { Command } from "./marks";
import { RiskDialog } from "./RiskDialog";
import { dropQuery, routeStore } from "./route";
import { isMeant } from "./wishes";

interface Props {
  label: string;
  /** The question in the dialog. */
  title: string;
  /** It must not contain a credential. Without values, its first words name the action in a link. */
  command: (values: Values) => string[];
  /** It may report its progress, and may return an `Outcome`. */
  run: (values: Values, report: (progress: string) => void) => Promise<unknown>;
  tone?: "primary" | "danger" | "quiet";
  /** The user must type this name first. */
  confirmName?: string | ((values: Values) => string | undefined);
  children?: ComponentChildren | ((values: Values) => ComponentChildren);
}

/** What the user must read after an action, such as a new token. Only the open dialog keeps it. */
export class Outcome {
  constructor(
    readonly title: string,
    readonly body: ComponentChildren,
  ) {}
}

type Asked = Props & { isFromLink?: boolean };

// The dialog keeps the action that the user has read, even if the cluster changes or its row vanishes meanwhile.
const askedStore = new Store<Asked | undefined>(undefined);
const outcomeStore = new Store<Outcome[]>([]);

/** A button that asks before it acts. The address `PAGE?do=WORDS` asks, too, if its command begins with the words. */
export function Action(props: Props) {
  const wish = routeStore.use().query.do;
  useEffect(() => {
    if (!isMeant(routeStore.value.query.do, props.label, props.command({}))) return;
    dropQuery("do");
    askedStore.set({ ...props, isFromLink: true });
  }, [wish]);
  return (
    <button
      type="button"
      class={props.tone}
      title={formatCommand(props.command({}))}
      onClick={() => askedStore.set({ ...props })}
    >
      {props.label}
    </button>
  );
}

/** Shows the dialogs of all actions. They end with the session. */
export function Dialogs() {
  const asked = askedStore.use();
  const [outcome] = outcomeStore.use();
  const risks = riskStore.use();
  const page = routeStore.use().parts.join("/");
  useLayoutEffect(() => () => askedStore.set(undefined), [page]);
  useLayoutEffect(() => () => outcomeStore.set([]), []);
  return (
    <>
      {asked && <Question key={asked} asked={asked} />}
      {risks && <RiskDialog key={risks} question={risks} />}
      {outcome && <Answer key={outcome} outcome={outcome} />}
    </>
  );
}

function Question({ asked }: { asked: Asked }) {
  const { label, title, command, tone, children } = asked;
  const dialog = useRef<HTMLDialogElement>(null);
  const [values, setValues] = useState<Values>({});
  // It is undefined unless the action runs, which closing the dialog does not end.
  const [progress, setProgress] = useState<string>();
  useLayoutEffect(() => {
    dialog.current?.showModal();
    // The key that has followed the link must not confirm the question, too.
    if (asked.isFromLink) dialog.current?.querySelector("h2")?.focus();
  }, []);
  const close = () => dialog.current?.close();
  const nameFor = (typed: Values) =>
    typeof asked.confirmName === "function" ? asked.confirmName(typed) : asked.confirmName;
  const confirmName = nameFor(values);
  const submit = async (typed: Values) => {
    const name = nameFor(typed);
    if (name !== undefined && typed.confirmName?.trim() !== name) throw new Error(`type "${name}" to confirm`);
    setProgress("");
    const [answer, warnings] = await collectWarnings(() =>
      asked.run(typed, setProgress).catch((error) => {
        setProgress(undefined);
        refreshAll();
        if (dialog.current?.open) throw error;
        return describeFailure(title, error);
      }),
    );
    close();
    const outcome = withWarnings(answer instanceof Outcome ? answer : undefined, label, warnings);
    if (outcome) outcomeStore.set([...outcomeStore.value, outcome]);
    refreshAll();
  };
  return (
    <dialog ref={dialog} aria-label={title} onClose={() => askedStore.value === asked && askedStore.set(undefined)}>
      <Form
        label={label}
        isDangerous={tone === "danger"}
        onEdit={setValues}
        submit={submit}
        buttons={
          <button type="button" onClick={close}>
            {progress === undefined ? "Cancel" : "Close"}
          </button>
        }
      >
        <h2 tabIndex={asked.isFromLink ? -1 : undefined}>{title}</h2>
        {typeof children === "function" ? children(values) : children}
        {confirmName !== undefined && (
          <Field label={`Type ${confirmName} to confirm`}>
            <input name="confirmName" autocapitalize="off" autocomplete="off" spellcheck={false} required />
          </Field>
        )}
        <Command words={command(values)} />
        {progress && <Notice tone="info">{progress}</Notice>}
      </Form>
    </dialog>
  );
}

function withWarnings(outcome: Outcome | undefined, label: string, warnings: string[]): Outcome | undefined {
  if (warnings.length === 0) return outcome;
  return new Outcome(
    outcome?.title ?? `${label}: done, but note this`,
    <>
      {outcome?.body}
      <Warnings texts={warnings} />
    </>,
  );
}

// The user has closed the dialog while the action ran, and must still learn that it has failed.
function describeFailure(title: string, error: unknown): Outcome {
  return new Outcome(
    `This has failed: ${title.replace(/\?$/, "")}`,
    <Notice tone="bad">
      <Advice text={describeError(error)} />
    </Notice>,
  );
}

function Answer({ outcome }: { outcome: Outcome }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const forget = () => outcomeStore.set(outcomeStore.value.filter((other) => other !== outcome));
  // The browser reports the closing later, and a credential must not stay in the page until then.
  const finish = () => {
    dialog.current?.close();
    forget();
  };
  return (
    <dialog ref={dialog} aria-label={outcome.title} onClose={forget}>
      <div class="lines">
        <h2>{outcome.title}</h2>
        {outcome.body}
        <div class="row">
          <button type="button" class="primary" onClick={finish}>
            Done
          </button>
        </div>
      </div>
    </dialog>
  );
}
