import type { Draft } from "./drafts";

/** Returns the stack for a new text. The file's `name` chooses it, unless the user has typed another one. */
export function followName({ stack, compose }: Pick<Draft, "stack" | "compose">, next: string): string {
  return !stack || stack === nameIn(compose) ? nameIn(next) : stack;
}

/** Changes a draft. The files of an applied stack stay behind when the draft gets another name. */
export function changeDraft(draft: Draft, changes: Partial<Draft>): Draft {
  const next = { ...draft, stack: followName(draft, changes.compose ?? draft.compose), ...changes };
  return next.appliedTo && next.appliedTo !== next.stack ? { ...next, values: {}, appliedTo: undefined } : next;
}

/** A template has new passwords, so it must not propose to replace a stack that exists. */
export function findFreeName(wanted: string, taken: string[]): string {
  let name = wanted;
  for (let number = 2; taken.includes(name); number++) name = `${wanted}-${number}`;
  return name;
}

export function nameIn(compose: string): string {
  return /^name: +(["']?)([\w.-]+)\1 *(#.*)?$/m.exec(compose)?.[2] ?? "";
}
