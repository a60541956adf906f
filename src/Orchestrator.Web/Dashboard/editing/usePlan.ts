import { useState } from "preact/hooks";
import { callApi } from "../api/client";
import { refreshAll } from "../api/useCall";
import { collectWarnings } from "../api/warnings";
import type { Planned } from "../stacks/PlanView";
import type { Values } from "../ui/Form";
import { type Draft, readDraft, removeDraft } from "./drafts";
import { projectOf, type Start } from "./project";
import { makeRandomText } from "./random";

export type Planning = ReturnType<typeof usePlan>;

interface State extends Planned {
  draft: Draft;
  applied?: string;
  told?: string[];
}

/** Plans and applies the draft of a page. */
export function usePlan(page: string, start: Start) {
  const [state, setState] = useState<State>();
  const makePlan = async (draft: Draft) => {
    setState(undefined);
    if (!draft.compose.trim()) throw new Error("the file is empty");
    const project = projectOf(draft, start);
    const plan = await callApi("Api/PlanCompose", project);
    // A plan for a stack that was removed meanwhile shows that it creates everything, so it can go on.
    if (draft.revision && plan.revision !== draft.revision && plan.revision !== "0") {
      refreshAll();
      throw new Error(`the stack has changed since this edit began; decide about these changes first`);
    }
    const expected = { expectedRevision: plan.revision, expectedImages: plan.images, requestId: makeRandomText() };
    setState({ draft, plan, project: { ...project, ...expected } });
  };
  const apply = async ({ rehearse }: Values) => {
    if (!state) return;
    const request = { ...state.project, rehearses: !!rehearse };
    const [{ revision }, told] = await collectWarnings(() => callApi("Api/ApplyCompose", request).finally(refreshAll));
    const now = readDraft(page);
    if (now && isSame(now, state.draft)) removeDraft(page);
    setState({ ...state, applied: revision, told });
  };
  // A plan holds only for the texts from which it was made. Its progress stays until the next edit.
  const planFor = (draft: Draft) => {
    const isAfterApply = state?.applied && !readDraft(page);
    return state && (isAfterApply || isSame(draft, state.draft)) ? state : undefined;
  };
  return {
    start,
    makePlan,
    apply,
    planFor,
    dropPlan: () => setState(undefined),
    applied: state?.applied && state.draft,
  };
}

function isSame(a: Draft, b: Draft): boolean {
  return JSON.stringify([a.stack, a.compose, a.values]) === JSON.stringify([b.stack, b.compose, b.values]);
}
