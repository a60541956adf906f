import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Prose } from "./marks";
import { translate } from "./remedyWords";

const fieldsOfFlags: Record<string, string> = { "leave-volumes": "leave", "state-only": "stateOnly" };

/** Shows a sentence of the servers in the words of the dialog or form around it. */
export function Advice({ text }: { text: string }) {
  const own = useRef<HTMLSpanElement>(null);
  const [form, setForm] = useState<HTMLFormElement | null>();
  useLayoutEffect(() => setForm(own.current?.closest("form")), []);
  const labelOf = (flag: string) => {
    const label = form?.querySelector(`[name="${fieldsOfFlags[flag] ?? flag}"]`)?.closest("label");
    return (label?.querySelector("span") ?? label)?.textContent ?? undefined;
  };
  const close = () => own.current?.closest("dialog")?.close();
  return (
    <span ref={own}>
      {text
        .split("\n")
        .flatMap((line, row) => [...(row > 0 ? ["\n"] : []), ...translate(line, labelOf)])
        .map((piece, index) =>
          typeof piece === "string" ? (
            <Prose key={index} text={piece} />
          ) : (
            <a key={index} class="advice" href={piece.address} onClick={close}>
              {piece.label}
            </a>
          ),
        )}
    </span>
  );
}
