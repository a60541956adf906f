import type { Draft } from "./drafts";

/** Returns the stack for a new text. The file's `name` chooses it, unless the user has typed another one. */
export function followName({ stack, compose }: Pick<Draft, "stack" | "compose">, next: string): string {
  return !stack || stack === nameIn(compose) ? nameIn(next) : stack;
}

function nameIn(compose: string): string {
  return /^name: +(["']?)([\w.-]+)\1 *(#.*)?$/m.exec(compose)?.[2] ?? "";
}
