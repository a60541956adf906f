import { useState } from "preact/hooks";
import { describeError } from "../api/client";
import { Field } from "../ui/Form";
import { Notice } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { linkTo } from "../ui/route";
import { type Draft, draftChanges, readDraft, saveDraft } from "./drafts";
import { changeDraft } from "./names";
import { readText } from "./readText";
import { ExistingStack, StackField } from "./StackField";
import { usePlan } from "./usePlan";
import { Workbench } from "./Workbench";

const page = "apply";
const blank: Draft = { stack: "", compose: "", base: "", revision: "", values: {} };

export function ApplyPage() {
  draftChanges.use();
  const planning = usePlan(page, { mustBeKept: true });
  const [problem, setProblem] = useState("");
  const { applied } = planning;
  const current = () => readDraft(page) ?? (applied ? { ...applied, appliedTo: applied.stack } : blank);
  const draft = current();
  const change = (changes: Partial<Draft>) => {
    setProblem("");
    saveDraft(page, changeDraft(current(), changes));
  };
  const open = (file?: File) =>
    file &&
    readText(file).then(
      (compose) => change({ compose }),
      (error) => setProblem(describeError(error)),
    );
  return (
    <Page
      title="Apply a compose file"
      about="Nothing changes until you confirm the plan."
      actions={<a href={linkTo("templates")}>Begin with a template</a>}
    >
      <Workbench page={page} draft={draft} change={change} planning={planning} isForPasting>
        <div class="filters">
          <StackField stack={draft.stack} onChange={(stack) => change({ stack })} />
          <Field label="Open a file">
            <input type="file" accept=".yaml,.yml,.json" onChange={(event) => open(event.currentTarget.files?.[0])} />
          </Field>
        </div>
        {problem && <Notice tone="bad">{problem}</Notice>}
        {!planning.planFor(draft)?.applied && <ExistingStack stack={draft.stack} />}
      </Workbench>
    </Page>
  );
}
