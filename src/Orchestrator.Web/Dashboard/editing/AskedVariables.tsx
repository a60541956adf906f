import { useRef } from "preact/hooks";
import { Field } from "../ui/Form";
import { verbatim } from "../ui/fields";
import { putVariable, readVariables } from "./envFile";
import type { Variable } from "./templates";

interface Props {
  variables: Variable[];
  env: string;
  onChange: (env: string) => void;
}

/** Fields that write into .env. A field stays when it has got its value, because the user may still be typing. */
export function AskedVariables({ variables, env, onChange }: Props) {
  const values = readVariables(env);
  const shown = useRef<Variable[]>([]);
  const stays = ({ name }: Variable) => values.has(name) || variables.some((asked) => asked.name === name);
  shown.current = [...new Map([...shown.current.filter(stays), ...variables].map((one) => [one.name, one])).values()];
  if (shown.current.length === 0) return null;
  return (
    <div class="filters asked">
      {shown.current.map(({ name, hint, kind }) => (
        <Field key={name} label={kind === "optional" || kind === "generated" ? `${name} (optional)` : name}>
          <input
            {...verbatim}
            value={values.get(name) ?? ""}
            placeholder={kind === "generated" ? "the cluster makes one" : hint.replace(/.*such as /, "")}
            required={kind === "required" || kind === "secret"}
            onInput={(event) => onChange(putVariable(env, name, event.currentTarget.value))}
          />
        </Field>
      ))}
    </div>
  );
}
