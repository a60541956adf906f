import type { Message } from "../api/types";

const numbers = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const times = new Intl.DateTimeFormat("sv", { dateStyle: "short", timeStyle: "medium" });

export function formatNumber(value?: number): string {
  return value === undefined ? "–" : numbers.format(Math.round(value * 1000) / 1000);
}

export function formatBytes(bytes?: number): string {
  if (bytes === undefined) return "–";
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${formatNumber(bytes / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export function formatPercent(share?: number): string {
  return share === undefined ? "–" : `${formatNumber(Math.round(share * 1000) / 10)} %`;
}

export function formatLatency(seconds?: number): string {
  if (seconds === undefined) return "–";
  return seconds < 1 ? `${formatNumber(seconds * 1000)} ms` : `${formatNumber(seconds)} s`;
}

export function formatDuration(ms: number): string {
  const seconds = Math.round(Math.abs(ms) / 1000);
  if (seconds < 90) return `${seconds} s`;
  if (seconds < 5400) return `${Math.round(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86_400)} days`;
}

/** Returns the local time in the form 2026-12-29 03:00:00. */
export function formatTime(ms: number): string {
  return Number.isNaN(new Date(ms).getTime()) ? "–" : times.format(ms);
}

export function formatCount(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** Turns the value of an enum, such as NODE_READY, into its last word. */
export function formatEnum(value: string): string {
  return value.replace(/.*_/, "").replace(/\B.*/, (rest) => rest.toLowerCase());
}

export function formatGrants(grants: Message<"Grant">[]): string {
  return grants
    .map((grant) => {
      const rights = (["secrets", "logs", "shell"] as const).filter((right) => grant[right]);
      return (grant.stack && `${grant.stack}=`) + [formatEnum(grant.role).toLowerCase(), ...rights].join("+");
    })
    .join(", ");
}

/** Quotes the words where needed, because people paste the command into a shell. */
export function formatCommand(words: string[]): string {
  return ["orc", ...words]
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`))
    .join(" ");
}

/** Drops colour codes, and writes other control characters as text, so that they cannot hide or reorder anything. */
export function showControls(text: string): string {
  return escapeControls(text.replace(/\p{Cc}\[[\d;]*m|\r$/gu, ""));
}

export function escapeControls(text: string): string {
  return text.replace(
    /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/gu,
    (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

export function decodeBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}

/** Shortens a change of an image to what differs: its tag, else its name, and only else its digest. */
export function shortenImages(change: string): string {
  const [, field, before = "", after = ""] = /^((?:\S+: )?image): ([^\s@]+)\S* -> ([^\s@]+)\S*$/.exec(change) ?? [];
  if (before === after) return change.replace(/(@sha256:\w{12})\w{52}/g, "$1");
  const [[oldName, oldTag = "latest"], [name, tag = "latest"]] = [
    before.split(/:(?=[^/]+$)/),
    after.split(/:(?=[^/]+$)/),
  ];
  const short = name?.split("/").at(-1);
  return oldName === name ? `${field}: ${short}:${oldTag} -> ${short}:${tag}` : `${field}: ${before} -> ${after}`;
}

/** Names a changed file of a pasted stack as its compose file does. */
export function shortenFiles(change: string): string {
  return change.replace(/files of (\/orc-sent-files\/[^/]+)?\/srv\/orc-stacks\/[^/]+\//, "./");
}
