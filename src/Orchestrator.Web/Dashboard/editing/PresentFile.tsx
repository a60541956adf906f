import { useState } from "preact/hooks";
import { callApi, describeError } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import type { Result } from "../api/useCall";
import { saveFile } from "../ui/download";
import { showControls } from "../ui/format";
import { Loaded, Warnings } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { ShowValues } from "../ui/ShowValues";
import { hasOwnFile } from "./origins";
import { allFilesOf, type Files, startOf } from "./project";

type Present = Message<"ExportStackResponse">;

/** The result has no values. The browser gets them only when the user asks. */
export function PresentFile({ stack, result }: { stack: string; result: Result<Present> }) {
  const [note, setNote] = useState("");
  const [opened, setOpened] = useState<Present>();
  const whole = opened?.revision === result.data?.revision ? opened : undefined;
  const seesValues = may("deploy", stack) || may("secrets", stack);
  const read = (use: (present: Present) => unknown) => {
    setNote("");
    callApi("Api/ExportStack", { stack, withText: true })
      .then(use)
      .catch((error) => setNote(describeError(error)));
  };
  const copy = async (present: Present) => {
    // The clipboard is missing behind a proxy without TLS.
    const isCopied = await navigator.clipboard?.writeText(composeOf(present)).then(
      () => true,
      () => false,
    );
    setNote(isCopied ? "Copied." : "The browser refuses to copy.");
  };
  const download = (present: Present) => saveFile(`${stack}.yaml`, [composeOf(present)], "application/yaml");
  const actions = result.data && (
    <>
      <small role="status">{note}</small>
      {seesValues && (
        <ShowValues isShown={!!whole} onChange={(shows) => (shows ? read(setOpened) : setOpened(undefined))} />
      )}
      <button type="button" onClick={() => read(copy)}>
        Copy
      </button>
      <button type="button" onClick={() => read(download)}>
        Download
      </button>
    </>
  );
  return (
    <Card title="Compose file" actions={actions}>
      <Loaded result={result}>
        {(present) => (
          <>
            <Warnings texts={present.warnings} />
            {Object.entries(filesOf(whole ?? present)).map(([name, text]) => (
              <Source key={name} name={name} text={text} />
            ))}
            {!seesValues && <p class="foot muted">Only deployers see the values that are marked (hidden).</p>}
            {may("deploy", stack) && !whole && hasOwnFile(present) && present.textRevision === present.revision && (
              <p class="foot muted">
                This is what runs now. Your own file, with its comments, appears with the values.
              </p>
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}

// After a rollback or a scaling, the user's own file no longer says what runs.
function findRunningText(present: Present): Present["text"] {
  return hasOwnFile(present) && present.textRevision === present.revision ? present.text : undefined;
}

function composeOf(present: Present): string {
  return findRunningText(present)?.compose ?? present.compose;
}

// The first lines of an export matter only to its apply.
function filesOf(present: Present): Files {
  const text = findRunningText(present);
  if (text) return allFilesOf(startOf(text));
  return allFilesOf({ compose: present.compose.replace(/^(#.*\n)+/, "").replace(/^x-orc-keep: true\n/m, "") });
}

function Source({ name, text }: { name: string; text: string }) {
  const colour = (line: string, index: number) => {
    const [, lead, key, value, comment] = /^([ -]*)([\w./-]+(?=:(?: |$)|=))?(.*?)((?<!\S)#.*)?$/s.exec(line) ?? [];
    return (
      <span key={index}>
        {lead}
        <b>{key}</b>
        {value}
        <i>{comment}</i>
        {"\n"}
      </span>
    );
  };
  return (
    <>
      {name !== "compose.yaml" && (
        <p class="foot">
          <code>{showControls(name)}</code>
        </p>
      )}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <pre class="source-text" tabIndex={0}>
        {text.trimEnd().split(/\r?\n/).map(showControls).map(colour)}
      </pre>
    </>
  );
}
