import type { Message, RequestOf } from "../api/types";
import type { Draft } from "./drafts";
import { putVariable } from "./envFile";

export type Files = Record<string, string>;
export type Project = RequestOf<"Api/ApplyCompose"> & { stack: string; compose: string; files: Files };
/** The parts of a project that a page has before the user's edits, such as those that the cluster keeps. */
export type Start = Partial<Project>;

/** Returns the project that a draft stands for. As with `orc apply`, an override file counts by its usual name. */
export function projectOf({ stack, compose, values }: Draft, start: Start): Project {
  const entries = Object.entries({ ...start.files, ...values });
  const files = Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== null));
  const added = Object.keys(values).filter((name) => /^(docker-)?compose\.override\.ya?ml$/.test(name));
  const overrides = [...new Set([...(start.overrides ?? []), ...added])].filter((name) => values[name] !== null);
  return { ...start, stack, compose, files, overrides };
}

/** The variables that a program has sent become lines of .env, unless a service could get that file as a whole. */
export function startOf({
  stack,
  compose,
  files,
  environment,
  overrides,
  profiles,
}: Message<"ComposeProject">): Project {
  const start = { stack, compose, files, environment, overrides, profiles, isEdit: true, mustBeKept: true };
  const variables = Object.entries(environment);
  if (variables.length === 0 || [compose, ...Object.values(files)].some((text) => /(^|[\s"'/[])\.env\b/.test(text)))
    return start;
  const env = variables.reduce((text, [name, value]) => putVariable(text, name, value), files[".env"] ?? "");
  return { ...start, files: { ...files, ".env": env }, environment: {} };
}

export function allFilesOf({ compose = "", files }: Start): Files {
  return { "compose.yaml": compose, ...files };
}

export function listChanged(before: Files, after: Files): string[] {
  return Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
}
