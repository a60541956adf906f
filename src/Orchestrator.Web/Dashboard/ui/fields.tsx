import type { ComponentChildren } from "preact";
import { Field } from "./Form";

interface Named {
  label: string;
  name: string;
  value?: string;
  hint?: string;
  required?: boolean;
}

export const verbatim = { autocapitalize: "off", autocomplete: "off", spellcheck: false } as const;

export function TextField({ label, value, hint, ...rest }: Named) {
  return (
    <Field label={label}>
      <input {...verbatim} {...rest} defaultValue={value} placeholder={hint} />
    </Field>
  );
}

export function NumberField({ label, value, hint, ...rest }: Named & { min: number; step?: "any" }) {
  return (
    <Field label={label}>
      <input type="number" {...rest} defaultValue={value} placeholder={hint} />
    </Field>
  );
}

/** The browser must not fill in the password of the user's own login. */
export function SecretField({ label, hint, ...rest }: Omit<Named, "value"> & { minLength?: number }) {
  return (
    <Field label={label}>
      <input type="password" autocomplete="new-password" {...rest} placeholder={hint} />
    </Field>
  );
}

export function LinesField({ label, value, hint, isSecret, ...rest }: Named & { isSecret?: boolean }) {
  return (
    <Field label={label}>
      <textarea {...verbatim} {...rest} rows={3} class={isSecret ? "masked" : undefined} placeholder={hint}>
        {value}
      </textarea>
    </Field>
  );
}

export function CheckField({ label, name, isSet }: { label: string; name: string; isSet?: boolean }) {
  return (
    <label class="check">
      <input type="checkbox" name={name} defaultChecked={isSet} />
      {label}
    </label>
  );
}

/** Each option is a value with its label. If the choice is required, the value "" only asks for it. */
export function ChoiceField({ label, value, options, ...rest }: Omit<Named, "hint"> & { options: string[][] }) {
  return (
    <Field label={label}>
      <select {...rest}>
        {options.map(([option, text]) => (
          <option key={option} value={option} selected={option === value}>
            {text ?? option}
          </option>
        ))}
      </select>
    </Field>
  );
}

export function MoreFields({ children }: { children: ComponentChildren }) {
  return (
    <details>
      <summary>More settings</summary>
      <div class="lines">{children}</div>
    </details>
  );
}
