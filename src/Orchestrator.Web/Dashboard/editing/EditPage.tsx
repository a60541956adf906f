import { useEffect } from "preact/hooks";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { type Result, useCall } from "../api/useCall";
import { Empty, Loaded, Notice, Warnings } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { Prose } from "../ui/marks";
import { linkTo, routeStore } from "../ui/route";
import { Conflict } from "./Conflict";
import { type Draft, draftChanges, readDraft, removeDraft, saveDraft } from "./drafts";
import { nameIn } from "./names";
import { describeOrigin } from "./origins";
import { QuickChange } from "./QuickChange";
import { includeForm } from "./settings";
import { usePlan } from "./usePlan";
import { Workbench } from "./Workbench";

type Present = Message<"ExportStackResponse">;

export function EditPage({ id: stack }: { id: string }) {
  const about = (
    <>
      Nothing changes until you confirm the plan. <a href={linkTo(`stacks/${stack}`)}>Back to {stack}</a>
    </>
  );
  return (
    <Page title={`Edit ${stack}`} about={about}>
      {may("deploy", stack) ? <Edit stack={stack} /> : <Empty>Your roles do not let you change this stack.</Empty>}
    </Page>
  );
}

function Edit({ stack }: { stack: string }) {
  draftChanges.use();
  const page = `edit/${stack}`;
  const result = useCall("Api/ExportStack", { stack });
  const present = result.data;
  const planning = usePlan(page);
  const stored = readDraft(page);
  const draft = draftOf(stack, stored, present);
  // This happens when an apply has succeeded, but its answer was lost.
  const isDone = !!stored && stored.compose !== stored.base && isOnly(present?.compose, stored);
  useEffect(() => void (isDone && removeDraft(page)), [isDone]);
  if (!draft) return <Loaded result={result}>{() => null}</Loaded>;
  // Other tabs cannot see this tab's form, so only the tab that edits may find a draft empty.
  const change = (changes: Partial<Draft>) => {
    const next = { ...draft, ...changes };
    if (isOnly(next.base, next)) removeDraft(page);
    else saveDraft(page, next);
  };
  const changeAndPlan = (compose: string) => {
    change({ compose, form: undefined });
    return planning.makePlan({ ...draft, compose, form: undefined });
  };
  const makePlan = async () => {
    const compose = includeForm(draft.compose, draft.form);
    await (compose === draft.compose ? planning.makePlan(draft) : changeAndPlan(compose));
  };
  const resolve = (compose: string) => {
    planning.dropPlan();
    if (present) change({ compose, base: present.compose, revision: present.revision });
  };
  return (
    <>
      <Hints result={result} />
      {present && Number(present.revision) > Number(draft.revision) && (
        <Conflict draft={draft} present={present} resolve={resolve} />
      )}
      <QuickChange
        key={routeStore.value.query.service}
        draft={draft}
        onEdit={(form) => change({ form })}
        submit={changeAndPlan}
      />
      {!["", stack].includes(nameIn(draft.compose)) && (
        <Notice tone="warn">
          The file has another name, but this page still changes {stack}. To make a copy,{" "}
          <a href={linkTo("apply")}>apply the file as a new stack</a>.
        </Notice>
      )}
      <Workbench page={page} draft={draft} change={change} planning={{ ...planning, makePlan }} />
    </>
  );
}

function isOnly(compose: string | undefined, draft: Draft): boolean {
  return draft.compose === compose && !draft.values[".env"] && !draft.form;
}

function draftOf(stack: string, stored?: Draft, present?: Present): Draft | undefined {
  if (!present) return stored;
  const { compose, revision } = present;
  if (!stored) return { stack, compose, base: compose, revision, values: {} };
  // A new revision with the same file, such as after a new secret, leaves nothing to decide.
  return stored.base === compose ? { ...stored, revision } : stored;
}

function Hints({ result: { data, error } }: { result: Result<Present> }) {
  const origin = data && describeOrigin(data);
  const warnings = [...(error ? [`The present file cannot be read. ${error}`] : []), ...(data?.warnings ?? [])];
  return (
    <>
      {origin && (
        <Notice tone={data.source ? "warn" : "info"}>
          <Prose text={origin} />
        </Notice>
      )}
      <Warnings texts={warnings} />
    </>
  );
}
