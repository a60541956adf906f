import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { describeError } from "../api/client";
import { verbatim } from "../ui/fields";
import type { Setting, Texts } from "./settings";

interface Props {
  label: string;
  setting: Setting;
  onChange: (texts: Texts) => void;
  /** The meaning of an empty field. Without it, the field has the value of a variable, which can be any text. */
  empty?: string;
  isVeiled?: boolean;
}

/** Writes each key into the draft. A text that the draft cannot take stays in the field, and blocks its form. */
export function SettingInput({ label, setting, onChange, empty, isVeiled }: Props) {
  const field = useRef<HTMLTextAreaElement>(null);
  const [unwritten, setUnwritten] = useState<{ text: string; problem?: string }>();
  const write = (text: string) => {
    try {
      onChange(setting.put(text));
      setUnwritten(undefined);
    } catch (error) {
      setUnwritten({ text, problem: describeError(error) });
    }
  };
  // People empty a field before they type anew, and its line must keep its place meanwhile.
  const type = (text: string) => (empty && !text ? setUnwritten({ text }) : write(empty ? text.trim() : text));
  useLayoutEffect(() => setUnwritten(undefined), [setting.value]);
  useLayoutEffect(() => field.current?.setCustomValidity(unwritten?.problem ?? ""));
  return (
    <>
      <textarea
        {...verbatim}
        ref={field}
        aria-label={label}
        class={isVeiled ? "veiled" : undefined}
        rows={Math.min(6, setting.value.split("\n").length)}
        wrap="off"
        value={unwritten?.text ?? setting.value}
        placeholder={empty}
        onInput={(event) => type(event.currentTarget.value)}
        onBlur={() => unwritten?.text === "" && write("")}
      />
      {setting.from && <small>This is {setting.from} in .env.</small>}
      {unwritten?.problem && (
        <small class="bad refusal" role="alert">
          This is not in the draft: {unwritten.problem}.
        </small>
      )}
    </>
  );
}
