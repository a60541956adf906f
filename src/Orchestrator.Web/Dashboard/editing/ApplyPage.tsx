import { useState } from "preact/hooks";
import { describeError } from "../api/client";
import { Field } from "../ui/Form";
import { formatBytes } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { linkTo } from "../ui/route";
import { type Draft, draftChanges, readDraft, saveDraft } from "./drafts";
import { followName } from "./names";
import { ExistingStack, StackField } from "./StackField";
import { usePlan } from "./usePlan";
import { Workbench } from "./Workbench";

const page = "apply";
const blank: Draft = { stack: "", compose: "", base: "", revision: "", values: {} };
const bytesMost = 1 << 20;

export function ApplyPage() {
  draftChanges.use();
  const planning = usePlan(page);
  const [problem, setProblem] = useState("");
  const current = () => readDraft(page) ?? (planning.applied || blank);
  const draft = current();
  const change = (changes: Partial<Draft>) => {
    setProblem("");
    const draft = current();
    saveDraft(page, { ...draft, stack: followName(draft, changes.compose ?? draft.compose), ...changes });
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

// Windows PowerShell saves text as UTF-16.
async function readText(file: File): Promise<string> {
  if (file.size > bytesMost) throw new Error(`${file.name} is larger than ${formatBytes(bytesMost)}`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const text = new TextDecoder(bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8").decode(bytes);
  if (text.includes("\ufffd")) throw new Error(`${file.name} is not Unicode text; save it as UTF-8`);
  return text.replace(/\r\n?/g, "\n");
}
