import { useState } from "preact/hooks";
import { describeError } from "../api/client";
import { Field } from "../ui/Form";
import { verbatim } from "../ui/fields";
import { showControls } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { ShowValues } from "../ui/ShowValues";
import { SettingInput } from "./SettingInput";
import type { Settings, Texts } from "./settings";

/** The variables of a service. A new name gets an empty row, and enters the draft with its value. */
export function VariableTable({ settings, onChange }: { settings: Settings; onChange: (texts: Texts) => void }) {
  const [isShown, setShown] = useState(false);
  const [sought, setSought] = useState("");
  const [problem, setProblem] = useState("");
  const found = settings.variables.filter((name) => name.toLowerCase().includes(sought.toLowerCase()));
  const remove = (name: string) => {
    try {
      onChange(settings.variable(name).put());
      setProblem("");
      setSought("");
    } catch (error) {
      setProblem(describeError(error));
    }
  };
  return (
    <>
      <div class="filters">
        <Field label="Variable">
          <input
            {...verbatim}
            value={sought}
            placeholder="find or add a name"
            onInput={(event) => setSought(event.currentTarget.value.trim())}
          />
        </Field>
        <ShowValues isShown={isShown} onChange={setShown} />
      </div>
      <ul class="variables quick">
        {[...new Set([...found, sought])].filter(Boolean).map((name) => (
          <li key={name}>
            <code>{showControls(name)}</code>
            <div class="field">
              <SettingInput
                label={`Value of ${name}`}
                setting={settings.variable(name)}
                onChange={onChange}
                isVeiled={!isShown}
              />
            </div>
            <button type="button" class="quiet" onClick={() => remove(name)}>
              Remove
            </button>
          </li>
        ))}
      </ul>
      {problem && <Notice tone="bad">{problem}</Notice>}
    </>
  );
}
