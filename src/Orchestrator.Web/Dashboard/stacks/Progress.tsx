import { useEffect, useState } from "preact/hooks";
import { describeError, streamApi } from "../api/client";
import { clusterStore, listServices } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { LogView } from "../history/LogView";
import { findCrashed } from "../services/states";
import { Advice } from "../ui/Advice";
import { Notice } from "../ui/Loaded";
import type { Tone } from "../ui/marks";
import { linkTo } from "../ui/route";

const verdicts: Record<Message<"VerdictState">, [Tone, string]> = {
  VERDICT_STATE_WAITING: ["info", "Rolling out…"],
  VERDICT_STATE_UP: ["good", "The stack is up."],
  VERDICT_STATE_FAILED: ["bad", "The rollout has failed."],
  VERDICT_STATE_STILL_WORKING: ["warn", "The rollout still goes on."],
  VERDICT_STATE_WAITS_FOR_PERSON: ["warn", "The rollout waits for a person."],
};

/** Follows an apply, also after its verdict, because a program can still crash then. */
export function Progress({ stack, revision }: { stack: string; revision: string }) {
  clusterStore.use();
  const [verdict, setVerdict] = useState<Message<"StackVerdict">>();
  const [error, setError] = useState("");
  useEffect(() => {
    const stop = new AbortController();
    streamApi("Api/AwaitStack", { stack, revision }, stop.signal, setVerdict).catch((failure) =>
      setError(describeError(failure)),
    );
    return () => stop.abort();
  }, [stack, revision]);
  const applies = useCall("Api/ListApplies", { stack }, 2000).data?.applies ?? [];
  const own = applies.find((apply) => apply.revision === revision);
  const undone = applies.find((apply) => apply.failure?.revision === revision)?.failure;
  const failing = listServices().filter(
    (service) => service.stack === stack && service.status.condition === "CONDITION_FAILING",
  );
  const failsLate = verdict?.state === "VERDICT_STATE_UP" && (own?.failed || failing.length > 0);
  const judged = verdict?.planned ? "VERDICT_STATE_WAITS_FOR_PERSON" : (verdict?.state ?? "VERDICT_STATE_WAITING");
  const state = failsLate ? "VERDICT_STATE_FAILED" : judged;
  const hasFailed = state === "VERDICT_STATE_FAILED";
  const earlier = own && own === applies.at(-1) && applies.findLast((apply) => apply !== own && !apply.failed);
  const [tone, usual] = verdicts[state];
  const isStopped = listServices().some((service) => service.stack === stack && service.stopped);
  const waiting = listServices().filter(
    (service) => service.stack === stack && service.rollout?.state === "ROLLOUT_CANARY",
  );
  const summary = verdict?.planned && isStopped ? "The change is stored, and stopped services stay stopped." : usual;
  const late = undone
    ? [`The cluster has rolled it back, because ${undone.reason}.`]
    : failing.map(({ name }) => `${name} keeps failing.`);
  const details = failsLate
    ? late
    : [verdict?.planned ? "" : (verdict?.message ?? ""), ...(verdict?.services ?? []), ...(verdict?.warnings ?? [])];
  return (
    <>
      <Notice tone={error ? "warn" : tone}>
        <strong>{error ? `The file was applied, but its progress is unknown. ${error}` : summary}</strong>
        {details.map((text) => (
          <p key={text}>
            <Advice text={text} />
          </p>
        ))}
        {state === "VERDICT_STATE_WAITS_FOR_PERSON" &&
          waiting.map(({ id, name }) => (
            <p key={id}>
              A decision is due: <a href={linkTo(`services/${id}`)}>judge the new version of {name}</a>.
            </p>
          ))}
        <p class="row">
          <a href={linkTo(`stacks/${stack}`)}>Open {stack}</a>
          {hasFailed && earlier && (
            <a
              class="advice"
              href={linkTo(`stacks/${stack}`, { do: `stack rollback ${stack} --to ${earlier.number}` })}
            >
              Return to apply {earlier.number}
            </a>
          )}
        </p>
      </Notice>
      {hasFailed && own && <Crashes stack={stack} sinceMs={Number(own.atMs)} />}
    </>
  );
}

function Crashes({ stack, sinceMs }: { stack: string; sinceMs: number }) {
  const crashed = listServices()
    .filter((service) => service.stack === stack && may("logs", stack))
    .flatMap((service) => findCrashed(service) ?? [])
    .filter((replica) => Number(replica.createdMs) >= sinceMs);
  return (
    <>
      {crashed.slice(0, 2).map(({ id, service }) => (
        <div key={service} class="card crash">
          <p class="foot">
            The last lines of {service}. <a href={linkTo("logs", { stack, source: id })}>Read the log</a>
          </p>
          <LogView search={{ stacks: [stack], source: id }} limit={20} />
        </div>
      ))}
    </>
  );
}
