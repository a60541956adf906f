/** The fields in which the servers tell more than that a call has succeeded. */
interface Told {
  warnings?: string[];
  dataSteps?: string[];
  warning?: string;
  left?: string;
}

const listeners: string[][] = [];

/** Runs an action, and returns the warnings of its calls. Of several actions, the newest gets them. */
export async function collectWarnings<T>(run: () => Promise<T>): Promise<[answer: T, warnings: string[]]> {
  const warnings: string[] = [];
  listeners.push(warnings);
  const answer = await run().finally(() => listeners.splice(listeners.indexOf(warnings), 1));
  return [answer, [...new Set(warnings)]];
}

export function noteWarnings(answer: unknown): void {
  const { warnings = [], dataSteps = [], warning, left } = answer as Told;
  const texts = [...dataSteps, ...warnings, warning, left].filter((text) => typeof text === "string" && text !== "");
  listeners.at(-1)?.push(...(texts as string[]));
}
