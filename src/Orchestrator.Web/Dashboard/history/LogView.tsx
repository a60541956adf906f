import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { callApi, nowMs } from "../api/client";
import type { Message, RequestOf } from "../api/types";
import { usePoll } from "../api/useCall";
import { decodeBase64, formatCount, formatTime } from "../ui/format";
import { Empty, Loaded, Warnings } from "../ui/Loaded";
import { linkTo } from "../ui/route";
import { paint } from "./colours";
import { DownloadLog } from "./DownloadLog";

type Search = RequestOf<"Histories/SearchLogs">;
type Found = Message<"FoundLines"> & { askedMs: number };

// The clocks of nodes differ, so each search for new lines overlaps the last one.
const overlapMs = 60_000;
const decoder = new TextDecoder();

/** Shows the newest lines of a search. The limit keeps a flood of lines from slowing the page down. */
export function LogView({ search, limit }: { search: Search; limit: number }) {
  const [isFollowing, setFollowing] = useState(true);
  const isLive = !Number(search.untilMs ?? 0);
  const key = JSON.stringify(search);
  const result = usePoll<Found>(key, isLive && isFollowing ? 2000 : 0, async (signal, last) =>
    last && !isFollowing ? last : readNew(search, limit, signal, last),
  );
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => setFollowing(true), [key]);
  useLayoutEffect(() => {
    if (isFollowing) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [result.data, isFollowing]);
  const lines = useMemo(
    () => result.data?.lines.map((line, index) => <Line key={index} line={line} marked={search.text ?? ""} />),
    [result.data],
  );
  const older = (first: Message<"LogLine">) =>
    linkTo("logs", {
      stack: search.stacks?.[0],
      source: search.source,
      text: search.text,
      show: search.requests ? (search.statuses?.[0] ?? "requests") : undefined,
      since: Number(search.sinceMs),
      until: Math.min(timeOf(first), (Number(search.untilMs) || Infinity) - 1),
    });
  return (
    <Loaded result={result}>
      {({ lines: [first], missed, hasOlder }) => (
        <>
          <Warnings texts={missed.map((reason) => `Some lines may be missing: ${reason}.`)} />
          {!first ? (
            <Empty>{search.text ? "No line contains this text." : "Nothing was logged in this time."}</Empty>
          ) : (
            <div
              class="log"
              ref={box}
              role="log"
              aria-label="Lines"
              aria-live="off"
              // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
              tabIndex={0}
              onScroll={({ currentTarget: log }) =>
                setFollowing(log.scrollHeight - log.scrollTop - log.clientHeight < 30)
              }
            >
              {lines}
            </div>
          )}
          <div class="row spread foot">
            <small>
              {formatCount(lines?.length ?? 0, "line")}
              {isLive && (isFollowing ? " · following" : " · paused until you scroll to the end")}
            </small>
            <div class="row">
              {first && hasOlder && <a href={older(first)}>Older lines</a>}
              {first && <DownloadLog search={search} />}
            </div>
          </div>
        </>
      )}
    </Loaded>
  );
}

function Line({ line, marked }: { line: Message<"LogLine">; marked: string }) {
  const pieces = paint(decoder.decode(decodeBase64(line.text)), marked);
  return (
    <div class={line.stderr || (line.request?.status ?? 0) >= 500 ? "stderr" : undefined}>
      <time>{formatTime(timeOf(line)).slice(5)}</time>
      <b>{line.replicaName}</b>
      <span>
        {pieces.map(({ text, look, isMarked }, index) => {
          if (isMarked) return <mark key={index}>{text}</mark>;
          return look ? (
            <span key={index} class={look}>
              {text}
            </span>
          ) : (
            text
          );
        })}
      </span>
    </div>
  );
}

async function readNew(search: Search, limit: number, signal: AbortSignal, last?: Found): Promise<Found> {
  const askedMs = nowMs();
  const since = last && !Number(search.untilMs) ? last.askedMs - overlapMs : 0;
  const sinceMs = Math.max(Number(search.sinceMs ?? 0), since);
  const found = await callApi("Histories/SearchLogs", { ...search, limit, sinceMs: `${sinceMs}` }, signal);
  if (!last || found.hasOlder) return { ...found, askedMs };
  // A node that has returned brings old lines, too.
  if (found.missed.length < last.missed.length) return readNew(search, limit, signal);
  const lines = [...last.lines.filter((line) => timeOf(line) < sinceMs), ...found.lines];
  return { ...found, askedMs, lines: lines.slice(-limit), hasOlder: last.hasOlder || lines.length > limit };
}

function timeOf(line: Message<"LogLine">): number {
  return Number(line.timeNs.slice(0, -6));
}
