import { useLayoutEffect, useRef } from "preact/hooks";
import { Field } from "./Form";
import { formatTime } from "./format";
import { routeStore, setQuery } from "./route";

interface Choice {
  label: string;
  name: string;
  /** Each option is a value with its label. */
  options: [string, string][];
  /** The name of a choice whose options depend on this one. */
  resets?: string;
}

/** A choice that is part of the page's address. */
export function QuerySelect({ label, name, options, resets }: Choice) {
  const value = routeStore.use().query[name] ?? "";
  const all = new Map([...options]);
  if (!all.has(value)) all.set(value, value);
  return (
    <Field label={label}>
      <select
        value={value}
        onChange={(event) => setQuery({ [name]: event.currentTarget.value, ...(resets && { [resets]: "" }) })}
      >
        {[...all].map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </Field>
  );
}

export function QueryTime({ label, name }: { label: string; name: string }) {
  const ms = useQueryTime(name);
  const input = useRef<HTMLInputElement>(null);
  // A live update must not replace a time that is half typed.
  useLayoutEffect(() => {
    if (input.current && input.current !== document.activeElement)
      input.current.value = ms ? formatTime(ms).slice(0, 16) : "";
  }, [ms]);
  return (
    <Field label={label}>
      <input
        ref={input}
        type="datetime-local"
        onChange={(event) => setQuery({ [name]: Date.parse(event.currentTarget.value) })}
      />
    </Field>
  );
}

/** Returns 0 if the address has no such time. */
export function useQueryTime(name: string): number {
  const text = routeStore.use().query[name] ?? "";
  return /^\d{1,13}$/.test(text) ? Number(text) : 0;
}
