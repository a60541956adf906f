import { useEffect, useState } from "preact/hooks";
import type { Message } from "../api/types";
import type { Result } from "../api/useCall";
import { saveFile } from "../ui/download";
import { formatCommand, showControls } from "../ui/format";
import { Loaded, Warnings } from "../ui/Loaded";
import { Card } from "../ui/layout";

export function PresentFile({ stack, result }: { stack: string; result: Result<Message<"ExportStackResponse">> }) {
  const text = result.data?.compose;
  const [note, setNote] = useState("");
  useEffect(() => setNote(""), [text]);
  const copy = async () => {
    // The clipboard is missing behind a proxy without TLS.
    const isCopied = await navigator.clipboard?.writeText(text ?? "").then(
      () => true,
      () => false,
    );
    setNote(isCopied ? "Copied." : "The browser refuses to copy.");
  };
  const download = () => saveFile(`${stack}.yaml`, [text ?? ""], "application/yaml");
  const actions = text && (
    <>
      <small role="status">{note}</small>
      <button type="button" onClick={copy}>
        Copy
      </button>
      <button type="button" title={formatCommand(["stack", "export", stack])} onClick={download}>
        Download
      </button>
    </>
  );
  return (
    <Card title="Compose file" actions={actions}>
      <Loaded result={result}>
        {({ compose, warnings, valuesHidden }) => (
          <>
            <Warnings texts={warnings} />
            {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
            <pre class="source-text" tabIndex={0}>
              {showControls(compose)}
            </pre>
            {valuesHidden && <p class="foot muted">Only deployers see the values that are marked (hidden).</p>}
          </>
        )}
      </Loaded>
    </Card>
  );
}
