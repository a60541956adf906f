import { callApi, nowMs } from "../api/client";
import { listStacks } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { RunLink } from "../sources/marks";
import { Action } from "../ui/Action";
import { QuerySelect, QueryTime, useQueryTime } from "../ui/filters";
import { formatEnum, formatTime, showControls } from "../ui/format";
import { Empty, Loaded, Warnings } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Badge, Diff, Prose, type Tone } from "../ui/marks";
import { linkTo, routeStore } from "../ui/route";
import { RevertEffects, toRevertCommand } from "./RevertEffects";
import { foldRepeats, type Repeated } from "./repeats";

const limit = 500;
const tones = new Map<Message<"EventKind">, Tone>([
  ["EVENT_KIND_APPLY", "info"],
  ["EVENT_KIND_ROLLOUT", "idle"],
  ["EVENT_KIND_CRASH", "bad"],
  ["EVENT_KIND_MOVE", "idle"],
  ["EVENT_KIND_NODE", "idle"],
  ["EVENT_KIND_ALERT", "warn"],
  ["EVENT_KIND_RESOLVED", "good"],
]);

export function TimelinePage() {
  const { stack, kind } = routeStore.use().query;
  const until = useQueryTime("until");
  const kinds = [...tones.keys()];
  const result = useCall(
    "Histories/ListEvents",
    {
      stacks: stack ? [stack] : [],
      kinds: kinds.filter((known) => formatEnum(known) === kind),
      untilMs: `${until}`,
      limit,
    },
    5000,
  );
  const all = (names: string[]): [string, string][] => ["", ...names].map((name) => [name, name || "All"]);
  return (
    <Page title="Timeline" about="Applies, rollouts, crashes, moves and alerts of the last two weeks.">
      <div class="filters">
        <QuerySelect label="Stack" name="stack" options={all(listStacks())} />
        <QuerySelect label="Kind" name="kind" options={all(kinds.map(formatEnum))} />
        <QueryTime label="Until" name="until" />
      </div>
      <Loaded result={result}>
        {({ events, warnings }) => (
          <>
            <Warnings texts={warnings} />
            {events.length === 0 && <Empty>Nothing of this kind has happened.</Empty>}
            {[...Map.groupBy(events, (event) => formatTime(Number(event.atMs)).slice(0, 10))].map(([day, ofDay]) => (
              <Card key={day} title={day}>
                <ol>
                  {foldRepeats(ofDay).map((event) => (
                    <Entry key={event.atMs + event.text} event={event} />
                  ))}
                </ol>
              </Card>
            ))}
            {events.length === limit && (
              <a
                href={linkTo("timeline", {
                  stack,
                  kind,
                  until: Math.min(Number(events.at(-1)?.atMs), (until || Infinity) - 1),
                })}
              >
                Older events
              </a>
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Entry({ event }: { event: Repeated }) {
  const { stack, service, replicaId, apply, details, origin } = event;
  const atMs = Number(event.atMs);
  const until = atMs + 300_000 < nowMs() ? atMs + 300_000 : 0;
  return (
    <li class="event">
      <time class="muted">{formatTime(atMs).slice(11)}</time>
      <span>
        <Badge tone={tones.get(event.kind) ?? "idle"}>{formatEnum(event.kind)}</Badge>
      </span>
      <div>
        {/* Backticks in the subject of a commit must not make it look like a command of ours. */}
        {origin ? showControls(event.text) : <Prose text={event.text} />}
        {event.count > 1 && (
          <small class="repeats">
            {" "}
            · <strong>{event.count} times</strong> since {formatTime(event.firstMs).slice(11)}
          </small>
        )}
        {apply > 0 ? (
          <Diff lines={details} />
        ) : (
          details.map((text) => (
            <p key={text} class="muted">
              {event.kind === "EVENT_KIND_ALERT" && "Remedy: "}
              <Prose text={text} />
            </p>
          ))
        )}
      </div>
      <div class="row">
        {origin && <RunLink source={origin.source} run={origin.run} />}
        {replicaId && may("logs", stack) && <a href={linkTo("logs", { stack, source: replicaId })}>Log</a>}
        {service && <a href={linkTo(`services/${service}`, { until, range: until && "6h" })}>Service</a>}
        {apply > 1 && may("deploy", stack) && (
          <Action
            label="Revert"
            tone="danger"
            confirmName={stack}
            title={`Return ${stack} to apply ${apply - 1}?`}
            command={(values) => toRevertCommand(stack, apply - 1, values)}
            run={({ withData }) => revert(event, !!withData)}
          >
            {(values) => (
              <>
                <RevertEffects stack={stack} number={apply - 1} values={values} />
                <p>It undoes this apply and all later ones, so services that were added since are removed.</p>
              </>
            )}
          </Action>
        )}
      </div>
    </li>
  );
}

// A stack that was removed and applied again counts from 1, so the number alone could name another apply.
async function revert({ stack, apply, atMs }: Message<"ClusterEvent">, withData: boolean): Promise<void> {
  const { applies } = await callApi("Api/ListApplies", { stack });
  if (!applies.some((kept) => kept.number === apply - 1 && Number(kept.atMs) <= Number(atMs)))
    throw new Error("the cluster does not keep that apply any more");
  await callApi("Api/RevertStack", { stack, number: apply - 1, withData });
}
