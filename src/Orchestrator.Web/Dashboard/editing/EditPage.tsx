import { useEffect, useRef, useState } from "preact/hooks";
import { describeError } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { type Result, useCall } from "../api/useCall";
import { Empty, Loaded, Notice, Warnings } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { Prose } from "../ui/marks";
import { dropQuery, linkTo, routeStore } from "../ui/route";
import { Conflict } from "./Conflict";
import { Drift } from "./Drift";
import { type Draft, draftChanges, readDraft, removeDraft, saveDraft } from "./drafts";
import { draftOf, isOnly, type Original, originalOf } from "./edits";
import { nameIn } from "./names";
import { describeOrigin, hasOwnFile } from "./origins";
import { projectOf } from "./project";
import { QuickChange } from "./QuickChange";
import { StoredConfigs, useOpenedConfigs } from "./StoredConfigs";
import type { Texts } from "./settings";
import { addStandby } from "./standbys";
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
  const result = useCall("Api/ExportStack", { stack, withText: true });
  const [wantsOwn, setWantsOwn] = useState<boolean>();
  const [present, stored] = [result.data, readDraft(`edit/${stack}`)];
  // The apply of a removed stack ends its draft before the stack is there, and its result must stay on the page.
  const recalled = useRef<Original>(undefined);
  if (stored && result.error) recalled.current = recall(stored);
  if (!present && !recalled.current) return <Loaded result={result}>{() => null}</Loaded>;
  const original = present && originalOf(stack, present, stored ? !!stored.isOwn : (wantsOwn ?? hasOwnFile(present)));
  const shown = original ?? recalled.current;
  return (
    <>
      <Hints result={result} original={original} />
      {present && (
        <Drift stack={stack} present={present}>
          <div class="row">
            <button type="button" disabled={!!stored} onClick={() => setWantsOwn(!original?.isOwn)}>
              {original?.isOwn ? "Edit the export instead" : "Edit that file instead"}
            </button>
            {stored && <small>Apply or discard your draft first.</small>}
          </div>
        </Drift>
      )}
      {shown && <DraftEditor original={shown} stored={stored} lastEdit={present?.lastEdit} />}
    </>
  );
}

function DraftEditor({
  original,
  stored,
  lastEdit,
}: {
  original: Original;
  stored?: Draft;
  lastEdit: Present["lastEdit"];
}) {
  const { project, revision } = original;
  const page = `edit/${project.stack}`;
  const planning = usePlan(page, project);
  const [problem, setProblem] = useState("");
  const draft = draftOf(original, stored);
  const env = projectOf(draft, project).files[".env"] ?? "";
  // This happens when an apply has succeeded, but its answer was lost.
  const isDone = draft.revision !== revision && isOnly(project, draft);
  useEffect(() => void (isDone && removeDraft(page)), [isDone]);
  // Other tabs cannot see this tab's further files, so only the tab that edits may find a draft empty.
  const change = (changes: Partial<Draft>) => {
    const next = { ...draft, ...changes };
    if (isOnly(project, next)) removeDraft(page);
    else saveDraft(page, next);
    return next;
  };
  const write = (texts: Texts) =>
    change({
      compose: texts.compose,
      values: texts.env === env ? draft.values : { ...draft.values, ".env": texts.env },
    });
  const { standby } = routeStore.use().query;
  useEffect(() => {
    if (!standby) return;
    dropQuery("standby");
    const add = async () => planning.makePlan(change({ compose: addStandby(draft.compose, project.stack, standby) }));
    add().catch((error) => setProblem(describeError(error)));
  }, [standby]);
  const configs = useOpenedConfigs(draft, original);
  const files = { ...configs, ...project.files };
  const resolve = (texts: Partial<Draft>) => {
    planning.dropPlan();
    change({ ...texts, base: project.compose, baseFiles: files, revision });
  };
  return (
    <>
      {configs && Number(revision) > Number(draft.revision) && (
        <Conflict draft={draft} theirs={{ ...project, files }} lastEdit={lastEdit} resolve={resolve} />
      )}
      <Warnings texts={problem ? [problem] : []} />
      <QuickChange
        key={routeStore.value.query.service}
        texts={{ compose: draft.compose, env }}
        onChange={write}
        plan={(texts) => planning.makePlan(write(texts))}
      />
      {!["", project.stack, nameIn(draft.base)].includes(nameIn(draft.compose)) && (
        <Notice tone="warn">
          The file has another name, but this page still changes {project.stack}. To make a copy,{" "}
          <a href={linkTo("apply")}>apply the file as a new stack</a>, and give it the contents of its secrets.
        </Notice>
      )}
      <Workbench page={page} draft={draft} change={change} planning={planning} />
      {may("secrets", project.stack) && <StoredConfigs draft={draft} change={change} />}
    </>
  );
}

// A draft must stay within reach when its stack is removed, or when the server does not answer.
function recall({ stack, base, baseFiles = {}, revision, isOwn = false }: Draft): Original {
  return { project: { stack, compose: base, files: baseFiles, isEdit: true, mustBeKept: isOwn }, revision, isOwn };
}

function Hints({ result: { data, error }, original }: { result: Result<Present>; original?: Original }) {
  const origin = data && describeOrigin(data);
  const fixed = Object.keys(original?.project.environment ?? {}).join(", ");
  const warnings = [
    error ? `The present file cannot be read. ${error}` : "",
    fixed && `A program has sent the values of ${fixed}, and .env cannot change them.`,
    ...(original?.isOwn ? [] : (data?.warnings ?? [])),
  ].filter(Boolean);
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
