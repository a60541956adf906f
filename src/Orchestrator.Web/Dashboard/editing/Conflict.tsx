import { useEffect, useMemo, useRef } from "preact/hooks";
import type { Message } from "../api/types";
import { showControls } from "../ui/format";
import { Ago } from "../ui/marks";
import type { Draft } from "./drafts";
import { mergeDraft } from "./edits";
import { FileChanges } from "./FileChanges";
import { nameUser } from "./origins";
import { allFilesOf, type Project } from "./project";

interface Props {
  draft: Draft;
  theirs: Project;
  lastEdit?: Message<"StackEdit">;
  /** Continues with these texts on the present revision. */
  resolve: (texts: Partial<Draft>) => void;
}

/** Shows what somebody else has changed since the draft began. */
export function Conflict({ draft, theirs, lastEdit, resolve }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const merged = useMemo(() => mergeDraft(draft, theirs), [JSON.stringify([draft, theirs])]);
  const { user = "", action = "", atMs } = lastEdit ?? {};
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
      <FileChanges
        before={allFilesOf({ compose: draft.base, files: draft.baseFiles ?? theirs.files })}
        after={allFilesOf(theirs)}
      />
      {!merged && <p>A merge needs a draft that is valid YAML, without aliases at the changed keys.</p>}
      {merged && merged.clashes.length > 0 && (
        <p>
          You have both changed {showControls(merged.clashes.join(", "))}. Your version stays there, as the plan will
          show.
        </p>
      )}
      <div class="row">
        <button type="button" class="primary" disabled={!merged} onClick={() => merged && resolve(merged.texts)}>
          Merge into my draft
        </button>
        <button
          type="button"
          title="The next apply undoes these changes."
          onClick={() => resolve({ values: { ...draft.baseFiles, ...draft.values } })}
        >
          Keep only my text
        </button>
      </div>
    </div>
  );
}
