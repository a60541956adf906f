import { useMemo, useState } from "preact/hooks";
import { Field, Form } from "../ui/Form";
import { NumberField, verbatim } from "../ui/fields";
import { Empty } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { routeStore } from "../ui/route";
import { SettingInput } from "./SettingInput";
import { readSettings, type Settings, type Texts } from "./settings";
import { VariableTable } from "./VariableTable";

interface Props {
  texts: Texts;
  onChange: (texts: Texts) => void;
  /** Puts the texts into the draft, and plans it. */
  plan: (texts: Texts) => Promise<unknown>;
}

/** The forms for the frequent changes of one service. They edit the same text as the editor. */
export function QuickChange({ texts, onChange, plan }: Props) {
  const services = useMemo(() => readSettings(texts), [texts.compose, texts.env]);
  const [chosen, choose] = useState(routeStore.value.query.service ?? "");
  const [first = ""] = services.keys();
  const service = [chosen, chosen.replace(/-pre-start-\d+$/, "")].find((name) => services.has(name)) ?? first;
  const settings = services.get(service);
  const choice = (
    <Field label="Service">
      <select value={service} onChange={(event) => choose(event.currentTarget.value)}>
        {[...services.keys()].map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </Field>
  );
  return (
    <Card title="Settings" actions={choice}>
      {settings ? (
        <div key={service} class="bench forms">
          <Form label="Change and plan" submit={() => plan(texts)}>
            <Limits settings={settings} onChange={onChange} />
            <VariableTable settings={settings} onChange={onChange} />
          </Form>
          <DomainForm settings={settings} plan={plan} />
        </div>
      ) : (
        <Empty>The forms need a valid file with a service.</Empty>
      )}
    </Card>
  );
}

function Limits({ settings, onChange }: { settings: Settings } & Pick<Props, "onChange">) {
  const field = (name: "tag" | "memory" | "cpus", label: string, empty: string) => (
    <Field label={label}>
      <SettingInput label={label} setting={settings[name]} onChange={onChange} empty={empty} />
    </Field>
  );
  return (
    <div class="filters quick">
      {settings.repository && field("tag", "Image tag", "latest")}
      {field("memory", "Memory limit", "none")}
      {field("cpus", "CPU limit in cores", "none")}
    </div>
  );
}

function DomainForm({ settings, plan }: { settings: Settings } & Pick<Props, "plan">) {
  const [host, setHost] = useState("");
  const add = async (port: string) => {
    const texts = settings.addDomain(host, port);
    setHost("");
    await plan(texts);
  };
  return (
    <Form label="Add domain" submit={({ port = "" }) => add(port)}>
      <div class="filters">
        <Field label="Domain with HTTPS">
          <input
            {...verbatim}
            value={host}
            placeholder="shop.example.com"
            required
            onInput={(event) => setHost(event.currentTarget.value)}
          />
        </Field>
        <NumberField label="Port in the container" name="port" value={settings.port} min={1} required />
      </div>
      <small>Let the name point to a worker. The cluster orders the certificate, and renews it.</small>
      {host && <small class="warn refusal">This domain is not in the draft until you add it.</small>}
    </Form>
  );
}
