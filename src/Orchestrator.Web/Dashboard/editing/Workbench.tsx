import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { loginStore, may } from "../api/session";
import { PlanView } from "../stacks/PlanView";
import { Form } from "../ui/Form";
import { Notice } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { AskedVariables } from "./AskedVariables";
import { type Draft, readDraft, removeDraft, survivesReload } from "./drafts";
import { Editor } from "./Editor";
import { FurtherFiles } from "./FurtherFiles";
import { allFilesOf, listChanged, projectOf } from "./project";
import type { Variable } from "./templates";
import type { Planning } from "./usePlan";
import { useRemarks } from "./useRemarks";

interface Props {
  page: string;
  draft: Draft;
  change: (changes: Partial<Draft>) => void;
  planning: Planning;
  /** The variables that have a field from the start. */
  asked?: Variable[];
  isForPasting?: boolean;
  /** The fields above the editor. */
  children?: ComponentChildren;
}

/** The editor, and beside it its plan. */
export function Workbench({ page, draft, change, planning, asked = [], isForPasting, children }: Props) {
  const project = projectOf(draft, planning.start);
  const { remarks, missingVariables, missingFiles } = useRemarks({ ...project, stack: draft.stack || anyOwnStack() });
  const planned = planning.planFor(draft);
  const put = (name: string, text: string | null) => change({ values: { ...draft.values, [name]: text } });
  const missing = missingVariables.map((name): Variable => ({ name, hint: "not set", kind: "missing" }));
  // Fields that appear while the user types must not move the editor, so only those of a template stand above it.
  const fields = (
    <AskedVariables
      variables={[...missing, ...asked]}
      env={project.files[".env"] ?? ""}
      onChange={(env) => put(".env", env)}
    />
  );
  const edited = draft.base ? listChanged(allFilesOf(planning.start), allFilesOf(project)) : [];
  const isInVain = edited.length > 0 && planned?.plan.actions.every(({ verb }) => verb === "UNCHANGED");
  return (
    <div class={planned ? "bench" : "lines"}>
      <Card title="File" actions={<DraftState page={page} change={change} onDiscard={planning.dropPlan} />}>
        <Form label="Show the plan" submit={() => planning.makePlan(draft)}>
          {!survivesReload(page) && (
            <Notice tone="warn">The browser refuses to store this draft, so a reload would lose it.</Notice>
          )}
          {children}
          {asked.length > 0 && fields}
          <Editor
            text={draft.compose}
            remarks={remarks}
            isForPasting={isForPasting}
            onChange={(compose) => change({ compose })}
          />
          {asked.length === 0 && fields}
          <FurtherFiles files={project.files} missing={missingFiles} put={put} />
          {!project.mustBeKept && (
            <small>The cluster keeps the result of this edit, but not its comments, variables and files.</small>
          )}
        </Form>
      </Card>
      {planned && (
        <Card title="Plan">
          {isInVain && <Notice tone="warn">Your edit of {edited.join(" and ")} has no effect on the services.</Notice>}
          <PlanView {...planned} apply={planning.apply} />
        </Card>
      )}
    </div>
  );
}

function DraftState({ page, change, onDiscard }: Pick<Props, "page" | "change"> & { onDiscard: () => void }) {
  const [discarded, setDiscarded] = useState<Draft>();
  const draft = readDraft(page);
  const discard = () => {
    setDiscarded(draft);
    removeDraft(page);
    onDiscard();
  };
  const undo = () => {
    if (discarded) change(discarded);
    setDiscarded(undefined);
  };
  if (!draft && !discarded) return null;
  return (
    <>
      <small>{draft ? "This browser keeps your draft." : "The draft is discarded."}</small>
      {draft ? (
        <button type="button" class="quiet" onClick={discard}>
          Discard
        </button>
      ) : (
        <button type="button" onClick={undo}>
          Bring it back
        </button>
      )}
    </>
  );
}

// The server checks a file only for a stack that the user may deploy.
function anyOwnStack(): string {
  return may("deploy") ? "new" : (loginStore.value?.grants.find(({ stack }) => may("deploy", stack))?.stack ?? "");
}
