import type { Message } from "../api/types";
import type { Draft } from "./drafts";
import { copyVariable, readVariables } from "./envFile";
import { mergeTexts } from "./merge";
import { mergeFiles } from "./mergeFiles";
import { describeOrigin } from "./origins";
import { listChanged, type Project, startOf } from "./project";

/** The files on which an edit works now. */
export interface Original {
  project: Project;
  revision: string;
  isOwn: boolean;
}

/** An edited export becomes the stack's own file, unless the stack has one already, here or elsewhere. */
export function originalOf(stack: string, present: Message<"ExportStackResponse">, wantsOwn: boolean): Original {
  const { text, compose, revision } = present;
  if (text && wantsOwn) return { project: startOf(text), revision, isOwn: true };
  return {
    project: { stack, compose, files: {}, mustBeKept: !text && !describeOrigin(present) },
    revision,
    isOwn: false,
  };
}

/** A draft follows a new revision by itself, unless that has changed the compose file or an edited file. */
export function draftOf({ project: { stack, compose, files }, revision, isOwn }: Original, stored?: Draft): Draft {
  const base = { base: compose, baseFiles: files, revision, isOwn };
  if (!stored) return { stack, compose, values: {}, ...base };
  const isTouched = listChanged(stored.baseFiles ?? files, files).some((name) => name in stored.values);
  return stored.base === compose && !isTouched ? { ...stored, ...base } : stored;
}

/** Returns whether the draft has no other text than these files. */
export function isOnly({ compose, files }: Project, draft: Draft): boolean {
  return (
    draft.compose === compose && Object.entries(draft.values).every(([name, text]) => text === (files[name] ?? null))
  );
}

/** Adds the changes of somebody else to a draft. It returns nothing if the draft cannot take them. */
export function mergeDraft(
  draft: Draft,
  theirs: Project,
): { texts: Pick<Draft, "compose" | "values">; clashes: string[] } | undefined {
  const merged = mergeFiles(draft.base, draft.compose, theirs.compose);
  if (!merged) return undefined;
  const [values, clashes] = [{ ...draft.values }, merged.clashes];
  for (const name of listChanged(draft.baseFiles ?? {}, theirs.files).filter((changed) => changed in values)) {
    const [old = "", own, other] = [draft.baseFiles?.[name], values[name], theirs.files[name]];
    const lines = typeof own === "string" && other !== undefined ? mergeTexts(old, own, other) : undefined;
    if (lines && name.endsWith(".env")) lines.text = keepMine(old, own ?? "", lines.text);
    const lost = lines && name.endsWith(".env") ? findLost(old, other ?? "", lines.text) : [];
    if (lines) values[name] = lines.text;
    if (lines?.clashes !== 0 || lost.length > 0) clashes.push(lost.length ? `${lost.join(", ")} in ${name}` : name);
  }
  return { texts: { compose: merged.text, values }, clashes };
}

function keepMine(old: string, mine: string, merged: string): string {
  return findLost(old, mine, merged).reduce((text, name) => copyVariable(text, name, mine), merged);
}

// Two added lines merge without a clash, also if they set the same variable.
function findLost(...texts: [old: string, edited: string, merged: string]): string[] {
  const [old = {}, edited = {}, merged = {}] = texts.map((text) => Object.fromEntries(readVariables(text)));
  return listChanged(old, edited).filter((name) => merged[name] !== edited[name]);
}
