import { useState } from "preact/hooks";
import { listStacks } from "../api/cluster";
import { Icon } from "../ui/Icon";
import { Empty } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import { type Draft, draftChanges, readDraft, saveDraft } from "./drafts";
import { findFreeName } from "./names";
import { makeRandomText } from "./random";
import { ExistingStack, StackField } from "./StackField";
import { readSettings } from "./settings";
import { describeTemplate, type Template, templates, variablesOf } from "./templates";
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
            <Icon name={one.icon} />
            <h2>
              <a href={linkTo(`templates/${one.name}`)}>{one.title}</a>
            </h2>
            <p class="muted">
              <Prose text={describeTemplate(one)} />
            </p>
            <div class="row">
              {[...readSettings({ compose: one.compose, env: "" }).keys()].map((service) => (
                <code key={service}>{service}</code>
              ))}
            </div>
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
  const planning = usePlan(page, { files, mustBeKept: true });
  const [passwords] = useState(() =>
    variables
      .filter(({ kind }) => kind === "secret")
      .map(({ name }) => `${name}=${makeRandomText()}\n`)
      .join(""),
  );
  const kept =
    readDraft(page) ??
    (planning.applied || { stack: findFreeName(name, listStacks()), compose, base: "", revision: "", values: {} });
  const draft: Draft = { ...kept, values: { ".env": passwords, ...kept.values } };
  const change = (changes: Partial<Draft>) => saveDraft(page, { ...draft, ...changes });
  // The user may have copied a password by now, so it must survive a reload.
  const makePlan = (planned: Draft) => {
    change({});
    return planning.makePlan(planned);
  };
  return (
    <Page
      title={template.title}
      about={
        <span>
          <Prose text={describeTemplate(template)} />
        </span>
      }
    >
      <Workbench page={page} draft={draft} change={change} planning={{ ...planning, makePlan }} asked={variables}>
        <div class="filters">
          <StackField stack={draft.stack} onChange={(stack) => change({ stack })} />
        </div>
        {passwords && (
          <small>This page has made the password below. Copy it now, because the cluster never shows it again.</small>
        )}
        {!planning.planFor(draft)?.applied && <ExistingStack stack={draft.stack} />}
      </Workbench>
    </Page>
  );
}
