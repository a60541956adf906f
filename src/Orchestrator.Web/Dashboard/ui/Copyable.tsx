import { useRef, useState } from "preact/hooks";

/** A text that the user needs elsewhere, such as a key. */
export function Copyable({ label, text }: { label: string; text: string }) {
  const [note, setNote] = useState("");
  const code = useRef<HTMLElement>(null);
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setNote("Copied");
    } catch {
      // Browsers offer the clipboard only with TLS and the user's consent.
      if (code.current) getSelection()?.selectAllChildren(code.current);
      setNote("Selected; copy it with your keyboard");
    }
  };
  return (
    <div class="copyable">
      <small>
        {label} <span role="status">{note && `· ${note}`}</span>
      </small>
      <code ref={code} class="credential">
        {text}
      </code>
      <button type="button" onClick={copy}>
        Copy
      </button>
    </div>
  );
}
