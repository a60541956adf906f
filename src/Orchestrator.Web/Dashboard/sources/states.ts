import { may, type Right } from "../api/session";
import type { Message } from "../api/types";
import type { Tone } from "../ui/marks";

export type Source = Message<"GitSource">;
export type Run = Message<"GitRun">;
export type State = [Tone, string];

const runStates: Record<Message<"GitRunState">, State> = {
  GIT_RUN_STATE_QUEUED: ["idle", "Queued"],
  GIT_RUN_STATE_PLANNING: ["info", "Planning"],
  GIT_RUN_STATE_AWAITS_APPROVAL: ["warn", "Awaits approval"],
  GIT_RUN_STATE_DEPLOYING: ["info", "Deploying"],
  GIT_RUN_STATE_SUCCEEDED: ["good", "Succeeded"],
  GIT_RUN_STATE_FAILED: ["bad", "Failed"],
  GIT_RUN_STATE_SKIPPED: ["idle", "Skipped"],
};

export function stateOfRun(run: Run): State {
  return run.rolledBack ? ["bad", "Rolled back"] : (runStates[run.state] ?? ["idle", "Unknown"]);
}

export function isOver(run: Run): boolean {
  return /_(SUCCEEDED|FAILED|SKIPPED)$/.test(run.state);
}

export function awaitsApproval(run: Run): boolean {
  return run.state === "GIT_RUN_STATE_AWAITS_APPROVAL";
}

function isOfCommit(run: Run): boolean {
  return !run.isRepair && run.state !== "GIT_RUN_STATE_SKIPPED";
}

export function stateOfSource(source: Source, problems: number): State {
  if (source.paused) return ["idle", "Paused"];
  if (source.problem) return ["bad", "Not following"];
  if (source.runs.some(awaitsApproval)) return ["warn", "Awaits approval"];
  if (source.runs.some((run) => !run.pull && !isOver(run))) return ["info", "Deploying"];
  if (problems > 0) return ["warn", "Has problems"];
  return source.head ? ["good", "Following"] : ["info", "Not read yet"];
}

export function stateOfStack(source: Source, stack: Message<"GitStack">, hasDrifted: boolean): State {
  const run = source.runs.findLast((run) => run.stack === stack.name && run.state !== "GIT_RUN_STATE_SKIPPED");
  if (stack.obstacle) return ["bad", "Refused"];
  if (stack.vanished) return ["warn", "Directory is gone"];
  if (run && !isOver(run)) return stateOfRun(run);
  if (stack.heldBy) return ["idle", `Held by ${stack.heldBy}`];
  const ofCommit = source.runs.findLast((run) => run.stack === stack.name && isOfCommit(run));
  if (ofCommit?.state === "GIT_RUN_STATE_FAILED") return stateOfRun(ofCommit);
  if (hasDrifted) return ["warn", "Drifted"];
  return stack.deployed ? ["good", "In sync"] : ["idle", "Not deployed"];
}

/** Returns the commit that "Deploy again" would give a stack or a preview. */
export function commitToDeploy(source: Source, stack: string): Message<"GitCommit"> | undefined {
  const { pull, commit } = source.runs.findLast((run) => run.stack === stack) ?? {};
  const known = source.stacks.find(({ name }) => name === (pull?.parent ?? stack));
  if (!known || known.vanished || known.obstacle) return undefined;
  if (!pull) return source.head;
  return source.pulls.some((open) => open.number === pull.number && open.commit === commit?.id) ? commit : undefined;
}

export function describeRef({ branch, tags }: Pick<Message<"GitSettings">, "branch" | "tags">): string {
  if (tags) return `the tags ${tags}`;
  return branch ? `the branch ${branch}` : "the default branch";
}

/** A step of the whole source needs the right on all its stacks. */
export function mayOnSource(right: Right, { stacks }: Source): boolean {
  const owned = stacks.filter((stack) => stack.owned);
  return may(right) || (owned.length > 0 && owned.every((stack) => may(right, stack.name)));
}
