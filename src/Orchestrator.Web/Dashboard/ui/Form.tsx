import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { describeError } from "../api/client";
import { Advice } from "./Advice";
import { Notice } from "./Loaded";

export type Values = Record<string, string>;

interface Props {
  label: string;
  submit: (values: Values) => Promise<unknown>;
  isDangerous?: boolean;
  onEdit?: (values: Values) => void;
  buttons?: ComponentChildren;
  children?: ComponentChildren;
}

/** A form that shows its refusal, and cannot be sent twice at once. */
export function Form({ label, submit, isDangerous, onEdit, buttons, children }: Props) {
  const [{ isBusy, error }, setState] = useState({ isBusy: false, error: "" });
  const form = useRef<HTMLFormElement>(null);
  const read = () =>
    Object.fromEntries([...new FormData(form.current ?? undefined)].map(([name, value]) => [name, `${value}`]));
  const send = async (event: Event) => {
    event.preventDefault();
    if (isBusy) return;
    setState({ isBusy: true, error: "" });
    setState({ isBusy: false, error: await submit(read()).then(() => "", describeError) });
  };
  const known = useRef("");
  const tell = () => {
    const values = onEdit && read();
    if (!values || JSON.stringify(values) === known.current) return;
    known.current = JSON.stringify(values);
    onEdit(values);
  };
  // A choice can bring further fields.
  useLayoutEffect(tell);
  return (
    <form ref={form} onSubmit={send} onInput={tell}>
      {children}
      {error && (
        <Notice tone="bad">
          <Advice text={error} />
        </Notice>
      )}
      <div class="row">
        <button type="submit" class={isDangerous ? "primary danger" : "primary"} aria-disabled={isBusy}>
          {isBusy ? "Working…" : label}
        </button>
        {buttons}
      </div>
    </form>
  );
}

export function Field({ label, children }: { label: string; children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is the child
    <label class="field">
      <span>{label}</span>
      {children}
    </label>
  );
}
