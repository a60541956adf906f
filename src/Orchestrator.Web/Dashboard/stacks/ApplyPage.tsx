import { useRef, useState } from "preact/hooks";
import { callApi, describeError } from "../api/client";
import { listStacks } from "../api/cluster";
import { may } from "../api/session";
import { Field, Form, type Values } from "../ui/Form";
import { formatBytes } from "../ui/format";
import { Empty, Notice } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Prose } from "../ui/marks";
import { type Planned, PlanView } from "./PlanView";

const example = 'services:\n  web:\n    image: nginx:1.27\n    ports: ["8080:80"]';
const bytesMost = 1 << 20;

export function ApplyPage() {
  const [planned, setPlanned] = useState<Planned>();
  const [problem, setProblem] = useState("");
  const editor = useRef<HTMLTextAreaElement>(null);
  const edits = useRef(0);
  // A plan holds only for the text from which it was made.
  const dropPlan = () => {
    edits.current++;
    setPlanned(undefined);
    setProblem("");
  };
  const makePlan = async ({ stack = "", compose = "", variables = "" }: Values) => {
    dropPlan();
    const [project, edit] = [{ stack, compose, files: { ".env": variables } }, edits.current];
    const plan = await callApi("Api/PlanCompose", project);
    if (edit === edits.current) setPlanned({ project, plan });
  };
  const open = (file?: File) =>
    file &&
    readText(file).then(
      (text) => {
        if (editor.current) editor.current.value = text;
        dropPlan();
      },
      (error) => setProblem(describeError(error)),
    );
  return (
    <Page title="Apply a compose file" about="Nothing changes until you confirm the plan.">
      <div class="halves">
        <Card title="File">
          <Form label="Show the plan" submit={makePlan} onEdit={dropPlan}>
            <div class="filters">
              <Field label="Stack">
                <input name="stack" list="stacks" autocapitalize="off" required />
              </Field>
              <Field label="Open a file">
                <input
                  type="file"
                  accept=".yaml,.yml,.json"
                  onChange={(event) => open(event.currentTarget.files?.[0])}
                />
              </Field>
            </div>
            <datalist id="stacks">
              {listStacks()
                .filter((stack) => may("deploy", stack))
                .map((stack) => (
                  <option key={stack} value={stack} />
                ))}
            </datalist>
            {problem && <Notice tone="bad">{problem}</Notice>}
            <Field label="compose.yaml">
              <textarea
                ref={editor}
                name="compose"
                rows={18}
                wrap="off"
                placeholder={example}
                spellcheck={false}
                required
              />
            </Field>
            <Field label=".env (optional)">
              <textarea name="variables" rows={2} placeholder="TAG=1.27" spellcheck={false} autocomplete="off" />
            </Field>
          </Form>
        </Card>
        <Card title="Plan">
          {planned ? (
            <PlanView {...planned} />
          ) : (
            <Empty>
              <Prose text="The plan appears here. Projects with builds or local files need `orc apply`." />
            </Empty>
          )}
        </Card>
      </div>
    </Page>
  );
}

// Windows PowerShell saves text as UTF-16.
async function readText(file: File): Promise<string> {
  if (file.size > bytesMost) throw new Error(`${file.name} is larger than ${formatBytes(bytesMost)}`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const text = new TextDecoder(bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8").decode(bytes);
  if (text.includes("\ufffd")) throw new Error(`${file.name} is not Unicode text; save it as UTF-8`);
  return text;
}
