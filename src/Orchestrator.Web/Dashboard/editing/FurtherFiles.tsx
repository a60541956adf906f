import { useState } from "preact/hooks";
import { describeError } from "../api/client";
import { Field } from "../ui/Form";
import { verbatim } from "../ui/fields";
import { showControls } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { ShowValues } from "../ui/ShowValues";
import type { Files } from "./project";
import { readText } from "./readText";

interface Props {
  files: Files;
  missing: string[];
  /** Null removes the file. */
  put: (name: string, text: string | null) => void;
}

/** The files beside the compose file. A text is hidden until the user enters it, or asks for all. */
export function FurtherFiles({ files, missing, put }: Props) {
  const [isShown, setShown] = useState(false);
  const [added, setAdded] = useState("");
  const names = [...new Set([".env", ...[...Object.keys(files), ...missing].sort()])];
  const add = () => {
    const name = added.trim().replace(/^\.\//, "");
    if (name && !Object.hasOwn(files, name)) put(name, "");
    setAdded("");
  };
  return (
    <div class="lines further">
      <div class="row spread">
        <strong>Variables and further files</strong>
        <ShowValues isShown={isShown} onChange={setShown} />
      </div>
      {names.map((name) => (
        <FileText
          key={name}
          name={name}
          text={Object.hasOwn(files, name) ? files[name] : undefined}
          isNeeded={missing.includes(name)}
          isShown={isShown}
          put={(text) => put(name, text)}
        />
      ))}
      <div class="filters">
        <Field label="Path of a new file">
          <input
            {...verbatim}
            value={added}
            placeholder="conf/app.ini"
            onInput={(event) => setAdded(event.currentTarget.value)}
          />
        </Field>
        <button type="button" disabled={!added} onClick={add}>
          Add file
        </button>
      </div>
    </div>
  );
}

function FileText(props: {
  name: string;
  text?: string;
  isNeeded: boolean;
  isShown: boolean;
  put: (text: string | null) => void;
}) {
  const { name, text, put } = props;
  const [problem, setProblem] = useState("");
  const isMissing = props.isNeeded && text === undefined;
  const upload = async (file?: File) =>
    file &&
    setProblem(
      await readText(file)
        .then(put)
        .then(() => "", describeError),
    );
  return (
    <div class={isMissing ? "field missing" : "field"}>
      <div class="row spread">
        <span>
          <code>{showControls(name)}</code> {isMissing && <small>The compose file needs this file.</small>}
        </span>
        <div class="row">
          <label class="upload">
            Upload
            <input type="file" class="spoken" onChange={(event) => upload(event.currentTarget.files?.[0])} />
          </label>
          {(isMissing || text !== undefined) && (
            <button type="button" class="quiet" onClick={() => put(isMissing ? "" : null)}>
              {isMissing ? "Leave it empty" : "Remove"}
            </button>
          )}
        </div>
      </div>
      <textarea
        {...verbatim}
        aria-label={name}
        class={props.isShown ? undefined : "veiled"}
        rows={Math.min(16, (text ?? "").split("\n").length + 2)}
        wrap="off"
        value={text ?? ""}
        onInput={(event) => put(event.currentTarget.value)}
      />
      {text?.includes("(hidden)") && (
        <small>A secret with the value (hidden) keeps its content. Type a new value to replace it.</small>
      )}
      {problem && <Notice tone="bad">{problem}</Notice>}
    </div>
  );
}
