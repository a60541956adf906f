import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { refreshAll } from "../api/useCall";
import { Form, type Values } from "./Form";
import { formatCommand } from "./format";
import { Command } from "./marks";

interface Props {
  label: string;
  /** The question in the dialog. */
  title: string;
  command: (values: Values) => string[];
  run: (values: Values) => Promise<unknown>;
  children?: ComponentChildren;
}

/** A button that asks before it acts, and shows the command that does the same. */
export function Action(props: Props) {
  // The dialog keeps the action that the user has read, even if the cluster changes meanwhile.
  const [asked, setAsked] = useState<Props>();
  return (
    <>
      <button type="button" title={formatCommand(props.command({}))} onClick={() => setAsked(props)}>
        {props.label}
      </button>
      {asked && <Question {...asked} onClose={() => setAsked(undefined)} />}
    </>
  );
}

function Question({ label, title, command, run, children, onClose }: Props & { onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [values, setValues] = useState<Values>({});
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const close = () => dialog.current?.close();
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <Form
        label={label}
        onEdit={setValues}
        submit={(typed) => run(typed).then(close).then(refreshAll)}
        buttons={
          <button type="button" onClick={close}>
            Cancel
          </button>
        }
      >
        <h2>{title}</h2>
        {children}
        <Command words={command(values)} />
      </Form>
    </dialog>
  );
}
