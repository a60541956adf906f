import { nowMs } from "../api/client";
import { Store } from "../api/Store";
import { loginStore, may } from "../api/session";

export interface Draft {
  stack: string;
  compose: string;
  /** The stack's file when the edit began, and its revision then. A new file has neither. */
  base: string;
  revision: string;
  /** True if `base` is the user's own file, and not the export. */
  isOwn?: boolean;
  /** The edited further files, such as .env; null removes one. They often have passwords, so they end with the tab. */
  values: Record<string, string | null>;
  /** The stack's further files when the edit began. They end with the tab, too. */
  baseFiles?: Record<string, string>;
  /** The stack that has got these further files. No other stack may get its passwords. */
  appliedTo?: string;
}

interface Stored extends Omit<Draft, "values" | "baseFiles" | "appliedTo"> {
  user: string;
  /** The path of the page that has the draft. */
  page: string;
  savedMs: number;
}

const prefix = `orc-draft:${location.pathname}:`;
const discardKey = `orc-discard:${location.pathname}`;
const keptMs = 7 * 86_400_000;
// The drafts that the browser has refused to store, for example because its storage is full.
const unstored = new Map<string, Stored & Draft>();

/** Changes whenever a draft changes, also in another tab. */
export const draftChanges = new Store(0);
const announce = () => draftChanges.set(draftChanges.value + 1);
addEventListener("storage", followOtherTab);

export function followOtherTab({ key, newValue }: Pick<StorageEvent, "key" | "newValue">): void {
  if (key === discardKey && newValue) removeAllOf(newValue);
  announce();
}

/** Removes the user's drafts in all tabs, each of which has its own further files. */
export function discardDrafts(): void {
  removeAllOf(userName());
  try {
    localStorage.setItem(discardKey, userName());
    localStorage.removeItem(discardKey);
  } catch {
    // A full storage must not prevent the logout.
  }
  announce();
}

export function readDraft(page: string): Draft | undefined {
  const key = keyOf(page);
  const [stored, own] = [unstored.get(key) ?? readStored(key), parse<Draft>(sessionStorage.getItem(key))];
  if (stored) return { values: {}, ...own, ...stored };
  // Another tab has applied or discarded the draft, but it has not seen the files of this one.
  return own?.compose && Object.keys(own.values).length > 0 ? own : undefined;
}

export function saveDraft(page: string, draft: Draft): void {
  const { values, baseFiles, appliedTo, stack, compose, base, revision, isOwn } = draft;
  if (!loginStore.value) return;
  const [key, stored] = [
    keyOf(page),
    { stack, compose, base, revision, isOwn, page, user: userName(), savedMs: nowMs() },
  ];
  try {
    localStorage.setItem(key, JSON.stringify(stored));
    sessionStorage.setItem(key, JSON.stringify({ ...stored, values, baseFiles, appliedTo }));
    unstored.delete(key);
  } catch {
    unstored.set(key, { ...stored, values, baseFiles, appliedTo });
  }
  announce();
}

export function survivesReload(page: string): boolean {
  return !unstored.has(keyOf(page));
}

export function removeDraft(page: string): void {
  remove(keyOf(page));
  announce();
}

/** Lists the drafts of the user who is logged in. */
export function listDrafts(): Stored[] {
  return listKeys().flatMap((key) => {
    const stored = unstored.get(key) ?? readStored(key);
    return stored?.user === userName() ? [stored] : [];
  });
}

/** Runs after each login. A draft has the values of its stack, so it cannot stay with a user who may not see them. */
export function tidyDrafts(): void {
  for (const key of listKeys()) {
    const stored = unstored.get(key) ?? readStored(key);
    const isForeign = stored?.user !== userName();
    if (isForeign) sessionStorage.removeItem(key);
    if (!stored || nowMs() - stored.savedMs > keptMs || (isForeign && !may("deploy", stored.stack))) remove(key);
  }
  announce();
}

function listKeys(): string[] {
  const keys = [localStorage, sessionStorage].flatMap((storage) =>
    Array.from({ length: storage.length }, (_, index) => storage.key(index) ?? ""),
  );
  return [...new Set([...keys.filter((key) => key.startsWith(prefix)), ...unstored.keys()])];
}

function removeAllOf(user: string): void {
  for (const key of listKeys()) if (parse<string[]>(key.slice(prefix.length))?.[0] === user) remove(key);
}

function remove(key: string): void {
  unstored.delete(key);
  localStorage.removeItem(key);
  sessionStorage.removeItem(key);
}

function readStored(key: string): Stored | undefined {
  const stored = parse<Stored>(localStorage.getItem(key));
  const texts = [stored?.stack, stored?.compose, stored?.base, stored?.revision, stored?.page];
  return texts.every((text) => typeof text === "string") ? stored : undefined;
}

function parse<T>(text: string | null): T | undefined {
  try {
    return JSON.parse(text ?? "");
  } catch {
    return undefined;
  }
}

function keyOf(page: string): string {
  return prefix + JSON.stringify([userName(), page]);
}

// A token can have the name of a user.
function userName(): string {
  return `${loginStore.value?.kind === "LOGIN_KIND_TOKEN" ? "token" : "user"} ${loginStore.value?.name}`;
}
