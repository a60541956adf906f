import type { Message, RequestOf } from "../api/types";
import type { Values } from "../ui/Form";
import { toFlags } from "../ui/words";
import type { Source } from "./states";

type Settings = Message<"GitSettings">;

export const forges: Settings["forge"][] = [
  "FORGE_UNKNOWN",
  "FORGE_GITHUB",
  "FORGE_GITLAB",
  "FORGE_GITEA",
  "FORGE_NONE",
];

const previewSwitches = ["previews", "preview-sops", "preview-forks", "preview-statuses"];
const switches = ["approve", "repair", "rehearse", "keep-failed", "allow-http", ...previewSwitches];
const lists = ["file", "profile", "env-file", "preview-env-file", "preview-bot", "adopt"];
const texts = ["branch", "tags", "directory", "stack", "user", "forge", "forge-url", "dashboard-url"];

/** Returns the texts for the form. Its fields have the names of the options of `orc git`. */
export function showSettings(known?: Settings): Values {
  if (!known) return {};
  const seconds = (ms: string) => `${Number(ms) / 1000 || ""}`;
  const flag = (isSet: boolean) => (isSet ? "on" : "");
  return {
    url: known.url,
    branch: known.branch,
    tags: known.tags,
    directory: known.directory === "." ? "" : known.directory,
    stack: known.stack,
    file: known.files.join(", "),
    profile: known.profiles.join(", "),
    "env-file": known.envFiles.join(", "),
    every: seconds(known.intervalMs),
    timeout: seconds(known.timeoutMs),
    approve: flag(known.needsApproval),
    repair: flag(known.repairsDrift),
    rehearse: flag(known.rehearses),
    "keep-failed": flag(known.keepsFailed),
    "allow-http": flag(known.allowsHttp),
    previews: flag(known.previews),
    "preview-sops": flag(known.previewsUseSops),
    "preview-forks": flag(known.previewsForks),
    "preview-env-file": known.previewEnvFiles.join(", "),
    "preview-bot": known.previewBots.join(", "),
    "preview-statuses": flag(known.previewsPostStatuses),
    user: known.user,
    ca: known.rootPem,
    forge: wordOf(known.forge),
    "forge-url": known.forgeUrl,
    "dashboard-url": known.dashboardUrl,
  };
}

export function wordOf(forge: Settings["forge"]): string {
  return forge.replace(/FORGE_(UNKNOWN)?/, "").toLowerCase();
}

export function readSource(values: Values, known?: Source): RequestOf<"GitSources/AddSource"> {
  const text = (name: string) => values[name]?.trim() ?? "";
  const ms = (name: string) => `${Math.round(Number(text(name)) * 1000)}`;
  const url = text("url");
  if (hasCredential(url)) throw new Error("the address must have no password or token; use the field for the token");
  const name = known?.name ?? (text("name") || nameFrom(url.replace(/(\.git)?\/*$/, "")));
  const directory =
    text("directory")
      .split("/")
      .filter((part) => part && part !== ".")
      .join("/") || ".";
  const settings = {
    ...known?.settings,
    url,
    branch: text("branch"),
    tags: text("tags"),
    directory,
    stack: chooseStack(text("stack"), name, directory, known?.settings),
    files: split(values.file),
    profiles: split(values.profile),
    envFiles: split(values["env-file"]),
    adopted: [...new Set([...(known?.settings?.adopted ?? []), ...split(values.adopt)])],
    intervalMs: ms("every"),
    timeoutMs: ms("timeout"),
    needsApproval: !!values.approve,
    repairsDrift: !!values.repair,
    rehearses: !!values.rehearse,
    keepsFailed: !!values["keep-failed"],
    allowsHttp: !!values["allow-http"],
    previews: !!values.previews,
    previewsUseSops: !!values["preview-sops"],
    previewsForks: !!values["preview-forks"],
    previewEnvFiles: split(values["preview-env-file"]),
    previewBots: split(values["preview-bot"]),
    previewsPostStatuses: !!values["preview-statuses"],
    user: text("user"),
    rootPem: values.ca ?? "",
    forge: forges.find((forge) => wordOf(forge) === text("forge")),
    forgeUrl: text("forge-url"),
    dashboardUrl: text("dashboard-url"),
  };
  const token = values.dropToken ? "" : text("token") || undefined;
  const update = known && { settingsRevision: known.settingsRevision, takesOver: !!values["take-over"] };
  return { name, settings, token, hostKey: text("host-key"), ...update };
}

/** Keeps what a colleague has changed since the dialog was opened, unless the user has changed the same setting. */
export function mergeSettings(values: Values, seen?: Settings, newest?: Settings): Values {
  const [before, now] = [showSettings(seen), showSettings(newest)];
  const untouched = Object.entries(now).filter(([name]) => (values[name] ?? "").trim() === before[name]?.trim());
  return { ...values, ...Object.fromEntries(untouched) };
}

/** Names only the settings that differ from the known ones. */
export function toSourceCommand(values: Values, known?: Source): string[] {
  const before = showSettings(known?.settings);
  const now = (name: string) => values[name]?.trim() ?? "";
  const isChanged = (name: string) => "url" in values && now(name) !== (before[name] ?? "").trim();
  const shown = (name: string) => (hasCredential(now(name)) ? "URL" : now(name));
  const each = (names: string[], words: (name: string) => string[]) => names.filter(isChanged).flatMap(words);
  return [
    ...(known ? ["git", "set", known.name] : ["git", "add", shown("url") || "URL"]),
    ...each([known ? "url" : "name", ...texts, "host-key"], (name) => [`--${name}`, shown(name)]),
    ...each(lists, (name) => (now(name) ? toFlags({ [name]: split(now(name)) }) : [`--${name}`, ""])),
    ...each(["every", "timeout"], (name) => [`--${name}`, `${now(name) || 0}s`]),
    ...each([...switches, "take-over"], (name) => [`--${name}${now(name) ? "" : "=false"}`]),
    ...each(["ca"], () => ["--ca-file", now("ca") && "FILE"]),
    ...(values.dropToken ? ["--token-file", ""] : each(["token"], () => ["--token-file", "-"])),
  ];
}

// The same text is a name for one directory, and only the start of a name for a pattern.
function chooseStack(typed: string, source: string, directory: string, known?: Settings): string {
  const isPattern = directory.includes("*");
  const isOutdated = known && typed === known.stack && isPattern !== known.directory.includes("*");
  if (typed && !isOutdated) return typed;
  if (isPattern) return "";
  return directory === "." ? source : nameFrom(directory);
}

function nameFrom(path: string): string {
  return path
    .replace(/.*[/:]/, "")
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, "")
    .replace(/^[-_]+|[-_]+$/g, "");
}

function hasCredential(url: string): boolean {
  return /^https?:\/\/[^/]*@|^(\w+:\/\/)?[^/@]*:[^/@]*@/i.test(url);
}

function split(text = ""): string[] {
  return text
    .split(",")
    .map((item) => item.trim())
    .filter(Boolean);
}
