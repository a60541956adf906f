import { useState } from "preact/hooks";
import { listStacks } from "../api/cluster";
import { Field } from "../ui/Form";
import { Empty } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { linkTo } from "../ui/route";
import { type Draft, draftChanges, readDraft, saveDraft } from "./drafts";
import { findFreeName } from "./names";
import { makeRandomText } from "./random";
import { ExistingStack, StackField } from "./StackField";
import { describeTemplate, type Template, templates, type Variable, variablesOf } from "./templates";
import { usePlan } from "./usePlan";
import { Workbench } from "./Workbench";

export function TemplatesPage({ id }: { id: string }) {
  const template = templates.find(({ name }) => name === id);
  if (template) return <TemplatePage template={template} />;
  return (
    <Page title="Templates" about="Each is a compose file that you can change before you apply it.">
      {id && <Empty>No template has this name.</Empty>}
      <div class="stacks">
        {templates.map((one) => (
          <div key={one.name} class="card template">
            <h2>
              <a href={linkTo(`templates/${one.name}`)}>{one.name}</a>
            </h2>
            <p class="muted">{describeTemplate(one)}</p>
          </div>
        ))}
      </div>
    </Page>
  );
}

function TemplatePage({ template }: { template: Template }) {
  draftChanges.use();
  const { name, compose, files } = template;
  const [page, variables] = [`templates/${name}`, variablesOf(template)];
  const planning = usePlan(page, files);
  const [passwords] = useState(() =>
    Object.fromEntries(variables.filter(({ kind }) => kind === "secret").map(({ name }) => [name, makeRandomText()])),
  );
  const kept =
    readDraft(page) ??
    (planning.applied || { stack: findFreeName(name, listStacks()), compose, base: "", revision: "", values: {} });
  const draft: Draft = { ...kept, values: { ...passwords, ...kept.values } };
  const change = (changes: Partial<Draft>) => saveDraft(page, { ...draft, ...changes });
  // The user may have copied a password by now, so it must survive a reload.
  const makePlan = (planned: Draft) => {
    change({});
    return planning.makePlan(planned);
  };
  return (
    <Page title={`Template ${name}`} about={describeTemplate(template)}>
      <Workbench page={page} draft={draft} change={change} planning={{ ...planning, makePlan }} files={files}>
        <div class="filters">
          <StackField stack={draft.stack} onChange={(stack) => change({ stack })} />
          {variables.map((variable) => (
            <VariableField
              key={variable.name}
              variable={variable}
              value={draft.values[variable.name] ?? ""}
              onChange={(value) => change({ values: { ...draft.values, [variable.name]: value } })}
            />
          ))}
        </div>
        {Object.keys(passwords).length > 0 && (
          <small>This page has made the password. Copy it now, because the cluster never shows it again.</small>
        )}
        {files && <small>The template also brings {Object.keys(files).join(", ")}.</small>}
        {!planning.planFor(draft)?.applied && <ExistingStack stack={draft.stack} />}
      </Workbench>
    </Page>
  );
}

function VariableField(props: { variable: Variable; value: string; onChange: (value: string) => void }) {
  const { name, hint, kind } = props.variable;
  return (
    <Field label={kind === "optional" ? `${name} (optional)` : name}>
      <input
        value={props.value}
        placeholder={hint.replace(/.*such as /, "")}
        required={kind !== "optional"}
        autocapitalize="off"
        autocomplete="off"
        spellcheck={false}
        onInput={(event) => props.onChange(event.currentTarget.value)}
      />
    </Field>
  );
}
