import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Loading, Notice } from "../ui/Loaded";
import { Badge, Prose } from "../ui/marks";
import type { RichEditor } from "./codemirror";
import type { Remark } from "./useRemarks";

interface Props {
  text: string;
  remarks: Remark[];
  onChange: (text: string) => void;
}

const preference = "orc-editor";
const example = 'Paste a file, such as:\n\nservices:\n  web:\n    image: nginx:1.27\n    ports: ["8080:80"]';
const remarksShown = 8;

/** The page for pasting a whole file begins with a plain area. The user's own choice then holds on all pages. */
export function Editor({ isForPasting, ...props }: Props & { isForPasting?: boolean }) {
  const [kind, setKind] = useState(localStorage.getItem(preference) ?? (isForPasting ? "plain" : "rich"));
  const [hasFailed, setFailed] = useState(false);
  const rich = useRef<RichEditor | undefined>(undefined);
  const plain = useRef<HTMLTextAreaElement>(null);
  const isRich = kind === "rich" && !hasFailed;
  const choose = (chosen: string) => {
    setKind(chosen);
    localStorage.setItem(preference, chosen);
  };
  const goTo = (line: number) => {
    rich.current?.goTo(line);
    const end = props.text.split("\n", line).join("\n").length;
    plain.current?.setSelectionRange(end, end);
    plain.current?.focus();
  };
  return (
    <div class="field">
      <div class="row spread">
        <strong>compose.yaml</strong>
        <div class="segments">
          <button type="button" aria-pressed={isRich} onClick={() => choose("rich")}>
            Editor
          </button>
          <button type="button" aria-pressed={!isRich} onClick={() => choose("plain")}>
            Plain text
          </button>
        </div>
      </div>
      {hasFailed && <Notice tone="warn">The editor could not be loaded. A reload of the page tries again.</Notice>}
      {isRich ? (
        <Rich {...props} editor={rich} onFailure={() => setFailed(true)} />
      ) : (
        <textarea
          ref={plain}
          aria-label="compose.yaml"
          value={props.text}
          rows={18}
          wrap="off"
          placeholder={example}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onInput={(event) => props.onChange(event.currentTarget.value)}
        />
      )}
      {isRich && <small>Ctrl+Space lists the keys. Ctrl+] and Ctrl+[ indent. Tab leaves the editor.</small>}
      <Remarks remarks={props.remarks} goTo={goTo} />
    </div>
  );
}

function Rich(props: Props & { editor: RefObject<RichEditor | undefined>; onFailure: () => void }) {
  const { editor, text, remarks } = props;
  const box = useRef<HTMLDivElement>(null);
  const latest = useRef(props);
  const [isReady, setReady] = useState(false);
  latest.current = props;
  useEffect(() => {
    const open = ({ openEditor }: typeof import("./codemirror")) => {
      if (!box.current) return;
      editor.current = openEditor(box.current, latest.current.text, (typed) => latest.current.onChange(typed));
      setReady(true);
    };
    import("./codemirror").then(open, props.onFailure);
    return () => {
      editor.current?.close();
      editor.current = undefined;
    };
  }, []);
  useLayoutEffect(() => editor.current?.setText(text), [text, isReady]);
  useLayoutEffect(() => editor.current?.setRemarks(remarks), [remarks, isReady]);
  return (
    <>
      {!isReady && <Loading />}
      <div ref={box} class="editor" />
    </>
  );
}

function Remarks({ remarks, goTo }: { remarks: Remark[]; goTo: (line: number) => void }) {
  return (
    <ul class="remarks" aria-label="Errors and warnings" aria-live="polite">
      {remarks.slice(0, remarksShown).map(({ severity, line, text }) => (
        <li key={`${line} ${text}`}>
          <Badge tone={severity === "error" ? "bad" : "warn"}>{severity}</Badge>{" "}
          {line > 0 && (
            <button type="button" class="link" onClick={() => goTo(line)}>
              {`Line ${line}`}
            </button>
          )}{" "}
          <Prose text={text} />
        </li>
      ))}
      {remarks.length > remarksShown && <li class="muted">{remarks.length - remarksShown} more follow.</li>}
    </ul>
  );
}
