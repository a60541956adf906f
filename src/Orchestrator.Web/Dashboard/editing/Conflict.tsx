import { useEffect, useMemo, useRef } from "preact/hooks";
import type { Message } from "../api/types";
import { showControls } from "../ui/format";
import { Ago } from "../ui/marks";
import type { Draft } from "./drafts";
import { compareTexts } from "./merge";
import { mergeFiles } from "./mergeFiles";
import { nameUser } from "./origins";

interface Props {
  draft: Draft;
  present: Message<"ExportStackResponse">;
  /** Continues with this text on the present revision. */
  resolve: (compose: string) => void;
}

const marks: Record<string, string> = { "+": "good", "-": "bad", "@": "muted" };

/** Shows what somebody else has changed since the draft began. */
export function Conflict({ draft: { base, compose }, present, resolve }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const lines = useMemo(() => compareTexts(base, present.compose), [base, present.compose]);
  const merged = useMemo(() => mergeFiles(base, compose, present.compose), [base, compose, present.compose]);
  const { user = "", action = "", atMs } = present.lastEdit ?? {};
  useEffect(() => void box.current?.scrollIntoView({ block: "nearest" }), []);
  return (
    <div ref={box} class="notice warn lines conflict">
      <p role="alert">
        <strong>The stack has changed since your edit began.</strong> Your draft is kept.{" "}
        {action && (
          <>
            {nameUser(user) || "The cluster"} {action} <Ago ms={atMs} />.
          </>
        )}
      </p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <pre class="source-text" tabIndex={0}>
        {lines.map((line, index) => (
          <span key={index} class={marks[line.charAt(0)]}>
            {showControls(line.replace(/^@/, ""))}
          </span>
        ))}
      </pre>
      {!merged && <p>A merge needs a draft that is valid YAML, without aliases at the changed keys.</p>}
      {merged && merged.clashes.length > 0 && (
        <p>
          You have both changed {showControls(merged.clashes.join(", "))}. Your version stays there, as the plan will
          show.
        </p>
      )}
      <div class="row">
        <button type="button" class="primary" disabled={!merged} onClick={() => merged && resolve(merged.text)}>
          Merge into my draft
        </button>
        <button type="button" title="The next apply undoes these changes." onClick={() => resolve(compose)}>
          Keep only my text
        </button>
      </div>
    </div>
  );
}
