import { callApi } from "../api/client";
import type { Message, RequestOf } from "../api/types";
import { Action, Outcome } from "../ui/Action";
import { saveFile } from "../ui/download";
import { decodeBase64, formatCount, showControls } from "../ui/format";
import { Warnings } from "../ui/Loaded";
import { toFlags } from "../ui/words";

type Search = RequestOf<"Histories/SearchLogs">;

const limit = 10_000;
const decoder = new TextDecoder();

export function toLogsCommand({ stacks, source, text, sinceMs, untilMs, requests, statuses }: Search): string[] {
  const time = (ms?: string) => (Number(ms) ? new Date(Number(ms)).toISOString() : "");
  const flags = toFlags({ status: statuses, stack: stacks, grep: text, since: time(sinceMs), until: time(untilMs) });
  return ["logs", requests ? "--requests" : "--all", ...flags, ...(source ? [source] : [])];
}

export function DownloadLog({ search }: { search: Search }) {
  const download = async () => {
    const { lines, hasOlder, missed } = await callApi("Histories/SearchLogs", { ...search, limit });
    saveFile(
      `${(search.source || search.stacks?.[0] || "cluster").replace(/[^\w.-]/g, "_")}.log`,
      lines.map(formatLine),
    );
    const gaps = missed.map((reason) => `Some lines may be missing: ${reason}.`);
    if (hasOlder) gaps.push('There are older lines. Set "Until" on the page Logs to get them.');
    return (
      gaps.length > 0 && new Outcome(`The file has ${formatCount(lines.length, "line")}`, <Warnings texts={gaps} />)
    );
  };
  return (
    <Action
      label="Download"
      tone="quiet"
      title="Download this log?"
      command={() => toLogsCommand(search)}
      run={download}
    >
      <p>The file has up to 10,000 of the newest lines, with their times in UTC and without colours.</p>
    </Action>
  );
}

// The file may be shown in a terminal, which would obey control characters.
function formatLine({ timeNs, replicaName, text }: Message<"LogLine">): string {
  const time = new Date(Number(timeNs.slice(0, -6))).toISOString();
  return `${time} ${replicaName} ${showControls(decoder.decode(decodeBase64(text)))}\n`;
}
