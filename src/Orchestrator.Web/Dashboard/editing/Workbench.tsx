import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { loginStore, may } from "../api/session";
import { PlanView } from "../stacks/PlanView";
import { Field, Form } from "../ui/Form";
import { Empty, Notice } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { Prose } from "../ui/marks";
import { type Draft, readDraft, removeDraft, survivesReload } from "./drafts";
import { Editor } from "./Editor";
import { type Planning, projectOf } from "./usePlan";
import { useRemarks } from "./useRemarks";

interface Props {
  page: string;
  draft: Draft;
  change: (changes: Partial<Draft>) => void;
  planning: Planning;
  files?: Record<string, string>;
  isForPasting?: boolean;
  /** The fields above the editor. */
  children?: ComponentChildren;
}

/** The editor beside its plan. */
export function Workbench({ page, draft, change, planning, files, isForPasting, children }: Props) {
  const remarks = useRemarks({ ...projectOf(draft, files), stack: draft.stack || anyOwnStack() });
  const planned = planning.planFor(draft);
  const variables = draft.values[".env"] ?? "";
  return (
    <div class="bench">
      <Card title="File" actions={<DraftState page={page} change={change} onDiscard={planning.dropPlan} />}>
        <Form label="Show the plan" submit={() => planning.makePlan(draft)}>
          {!survivesReload(page) && (
            <Notice tone="warn">The browser refuses to store this draft, so a reload would lose it.</Notice>
          )}
          {children}
          <Editor
            text={draft.compose}
            remarks={remarks}
            isForPasting={isForPasting}
            onChange={(compose) => change({ compose })}
          />
          <Field label=".env (optional; only this tab keeps it)">
            <textarea
              rows={2}
              value={variables}
              placeholder="TAG=1.27"
              spellcheck={false}
              autocomplete="off"
              onInput={(event) => change({ values: { ...draft.values, ".env": event.currentTarget.value } })}
            />
          </Field>
        </Form>
      </Card>
      <Card title="Plan">
        {planned ? (
          <PlanView {...planned} apply={planning.apply} />
        ) : (
          <Empty>
            <Prose text="The plan appears here. New builds and local files need `orc apply`." />
          </Empty>
        )}
      </Card>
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
