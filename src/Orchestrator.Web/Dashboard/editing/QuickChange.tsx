import { useMemo, useState } from "preact/hooks";
import { Field, Form } from "../ui/Form";
import { Card } from "../ui/layout";
import { routeStore } from "../ui/route";
import type { Draft } from "./drafts";
import { type Change, changeSettings, readSettings, type Settings } from "./settings";

interface Props {
  draft: Draft;
  onEdit: (form: Draft["form"]) => void;
  submit: (text: string) => Promise<unknown>;
}

/** A small form for the frequent changes of one service. It edits the same text as the editor. */
export function QuickChange({ draft: { compose: text, form }, onEdit, submit }: Props) {
  const services = useMemo(() => readSettings(text), [text]);
  const [chosen, choose] = useState(routeStore.value.query.service ?? form?.service ?? "");
  const [first = ""] = services.keys();
  const service = [chosen, chosen.replace(/-pre-start-\d+$/, "")].find((name) => services.has(name)) ?? first;
  const settings = services.get(service);
  const change = form?.service === service ? form.change : {};
  const setChange = (typed: Change) => onEdit({ service, change: typed });
  const send = async () => {
    if (!settings) throw new Error("the form needs a valid file with a service");
    await submit(changeSettings(text, service, change));
  };
  const field = (name: "tag" | "memory" | "cpus", label: string, placeholder: string) => (
    <Field label={label}>
      <input
        value={change[name] ?? settings?.[name] ?? ""}
        placeholder={placeholder}
        disabled={!settings || (name === "tag" && !settings.repository)}
        autocapitalize="off"
        spellcheck={false}
        onInput={(event) => setChange({ ...change, [name]: event.currentTarget.value.trim() })}
      />
    </Field>
  );
  return (
    <Card title="Change one setting" actions={<small>{settings?.repository}</small>}>
      <Form label="Change and plan" submit={send}>
        <div class="filters quick">
          <Field label="Service">
            <select value={service} onChange={(event) => choose(event.currentTarget.value)}>
              {[...services.keys()].map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </Field>
          {field("tag", "Image tag", "latest")}
          {field("memory", "Memory limit", "none")}
          {field("cpus", "CPU limit in cores", "none")}
          <VariableFields
            settings={settings}
            variable={change.variable}
            onChange={(variable) => setChange({ ...change, variable })}
          />
        </div>
      </Form>
    </Card>
  );
}

function VariableFields(props: {
  settings?: Settings;
  variable: Change["variable"];
  onChange: (variable: Change["variable"]) => void;
}) {
  const { variable, onChange } = props;
  const known = props.settings?.variables ?? new Map<string, string>();
  const name = variable?.name ?? "";
  const isRemoved = !!variable && variable.value === undefined;
  const rename = (typed: string) => {
    const typedValue = known.get(name) === variable?.value ? "" : (variable?.value ?? "");
    onChange(typed ? { name: typed, value: known.get(typed) ?? typedValue } : undefined);
  };
  return (
    <>
      <Field label="Variable">
        <input
          list="variables"
          value={name}
          placeholder="choose or add"
          autocapitalize="off"
          autocomplete="off"
          spellcheck={false}
          onInput={(event) => rename(event.currentTarget.value.trim())}
        />
      </Field>
      <datalist id="variables">
        {[...known.keys()].map((option) => (
          <option key={option} value={option} />
        ))}
      </datalist>
      <Field label="Value">
        <textarea
          rows={1}
          value={variable?.value ?? ""}
          disabled={!variable || isRemoved}
          autocapitalize="off"
          autocomplete="off"
          spellcheck={false}
          onInput={(event) => onChange({ name, value: event.currentTarget.value })}
        />
      </Field>
      {known.has(name) && (
        <label class="row">
          <input
            type="checkbox"
            checked={isRemoved}
            onChange={() => onChange({ name, value: isRemoved ? known.get(name) : undefined })}
          />
          Remove it
        </label>
      )}
    </>
  );
}
