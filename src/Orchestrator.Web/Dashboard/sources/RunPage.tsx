import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { describeError, streamApi } from "../api/client";
import { useCall } from "../api/useCall";
import { formatCount, formatDuration } from "../ui/format";
import { Empty, Loaded, Loading, Notice } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Ago, Command, Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import { Approve, DeployAgain } from "./actions";
import { Commit, StateBadge } from "./marks";
import { append, emptyLog, linesOf, type RunLog } from "./run-log";
import { isOver, type Run, stateOfRun } from "./states";

/** The status of a commit links to this page. */
export function RunPage({ id }: { id: string }) {
  const [name = "", number] = id.split("/");
  const result = useCall("GitSources/ListSources", { name }, 2000);
  const source = result.data?.sources.find((status) => status.source?.name === name)?.source;
  const run = source?.runs.find((known) => `${known.number}` === number);
  const pull = source?.pulls.find((known) => known.number === run?.pull?.number);
  const about = (
    <>
      {run && <StateBadge state={stateOfRun(run)} />}
      <a href={linkTo(`sources/${name}`)}>Source {name}</a>
      {pull && (
        <a href={pull.url} rel="noreferrer">
          Pull request {pull.number}
        </a>
      )}
      {run?.stack && <a href={linkTo("timeline", { stack: run.stack })}>Timeline of {run.stack}</a>}
    </>
  );
  const actions = source && run && (
    <>
      <Approve source={source} run={run} />
      {isOver(run) && <DeployAgain source={source} stack={run.stack} />}
    </>
  );
  return (
    <Page title={`Run ${number ?? ""} of ${name}`} about={about} actions={actions}>
      <Loaded result={result}>
        {() =>
          run ? (
            <>
              <Summary run={run} />
              <Log source={name} run={run} />
            </>
          ) : (
            <Empty>The cluster does not keep this run any more, or your roles do not include its stack.</Empty>
          )
        }
      </Loaded>
    </Page>
  );
}

function Summary({ run }: { run: Run }) {
  const facts = [
    run.askedBy && `${run.askedBy} asked for it.`,
    run.isRepair && "It repairs drift.",
    run.approvedBy && `${run.approvedBy} approved it.`,
    run.node && `It ran on ${run.node}.`,
    isOver(run) && `It took ${formatDuration(Number(run.finishedMs) - Number(run.createdMs))}.`,
  ];
  return (
    <Card title={run.stack ? `Stack ${run.stack}` : "No stack"}>
      <div class="source">
        <div class="about">
          <Commit commit={run.commit} />
          <p class="muted">
            The run began <Ago ms={run.createdMs} />. {facts.filter(Boolean).join(" ")}
          </p>
          {run.message && (
            <Notice tone={stateOfRun(run)[0]}>
              <Prose text={run.message} />
            </Notice>
          )}
        </div>
      </div>
    </Card>
  );
}

function Log({ source, run }: { source: string; run: Run }) {
  const { log, error } = useRunLog(source, run);
  const box = useRef<HTMLDivElement>(null);
  const isFollowing = useRef(true);
  useLayoutEffect(() => {
    if (isFollowing.current) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [log]);
  const lines = linesOf(log ?? emptyLog);
  return (
    <div class="tall">
      <Card title="Log" actions={<Command words={["git", "logs", source, `${run.number}`]} />}>
        {error && (
          <Notice tone="warn">
            <Prose text={error} />
          </Notice>
        )}
        {!log && !error && (isOver(run) ? <Loading /> : <Empty>The run has written nothing yet.</Empty>)}
        {log && lines.length === 0 && <Empty>The run has written nothing.</Empty>}
        {lines.length > 0 && (
          <div
            class="log"
            ref={box}
            role="log"
            aria-label="Lines"
            aria-live="off"
            // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
            tabIndex={0}
            onScroll={({ currentTarget: shown }) => {
              isFollowing.current = shown.scrollHeight - shown.scrollTop - shown.clientHeight < 30;
            }}
          >
            <div>
              <span>{lines.join("\n")}</span>
            </div>
          </div>
        )}
        {!!log?.dropped && <p class="foot muted">The command also prints {formatCount(log.dropped, "older line")}.</p>}
      </Card>
    </div>
  );
}

// The server ends the stream while a run is held up, and a new stream begins with the first line.
function useRunLog(source: string, run: Run): { log?: RunLog; error?: string } {
  const [shown, setShown] = useState<{ log?: RunLog; error?: string }>({});
  useEffect(() => {
    const stop = new AbortController();
    const read = () => {
      let log = emptyLog;
      streamApi("GitSources/ReadRunLog", { source, run: run.number, follow: true }, stop.signal, ({ text }) => {
        log = append(log, text);
        setShown({ log });
      }).catch((failure) => {
        if (stop.signal.aborted) return;
        setShown((last) => ({ ...last, error: describeError(failure) }));
        setTimeout(read, 5000);
      });
    };
    read();
    return () => stop.abort();
  }, [source, run.number, run.state]);
  return shown;
}
