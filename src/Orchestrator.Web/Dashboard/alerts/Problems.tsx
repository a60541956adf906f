import { useState } from "preact/hooks";
import { callApi } from "../api/client";
import { clusterStore } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { Action } from "../ui/Action";
import { Field } from "../ui/Form";
import { formatCount, formatTime } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { Ago, Badge, Prose } from "../ui/marks";
import { linkTo } from "../ui/route";

const shownAtFirst = 5;

export function Problems({ alerts }: { alerts: Message<"Alert">[] }) {
  const [showsAll, setShowsAll] = useState(false);
  if (alerts.length === 0) return null;
  const causesFirst = alerts.toSorted((a, b) => a.causedBy.localeCompare(b.causedBy));
  return (
    <Card title={formatCount(alerts.length, "problem")}>
      <ul>
        {causesFirst
          .slice(0, showsAll ? undefined : shownAtFirst)
          .map(
            ({ finding, ...alert }) =>
              finding && (
                <Problem
                  key={finding.machine + finding.about + finding.subject + finding.part}
                  alert={alert}
                  finding={finding}
                />
              ),
          )}
      </ul>
      {!showsAll && alerts.length > shownAtFirst && (
        <button type="button" class="more" onClick={() => setShowsAll(true)}>
          Show all
        </button>
      )}
    </Card>
  );
}

export function Silences({ silences }: { silences: Message<"AlertSilence">[] }) {
  return (
    <>
      {silences.map((silence) => (
        <Notice key={wordsOf(silence).join()} tone="idle">
          <div class="row spread">
            <span>
              {silence.user} has silenced {wordsOf(silence).at(-1) ?? "all alerts"} until{" "}
              {formatTime(Number(silence.untilMs))}.
            </span>
            {may("operate", silence.stack) && (
              <Action
                label="End silence"
                title="Send these alerts again?"
                command={() => ["alert", "silence", ...wordsOf(silence), "--for", "0s"]}
                run={() => callApi("Alerting/SetSilence", { silence })}
              />
            )}
          </div>
        </Notice>
      ))}
    </>
  );
}

function Problem({ alert, finding }: { alert: Omit<Message<"Alert">, "finding">; finding: Message<"Finding"> }) {
  const { stack, about, machine } = finding;
  const service = clusterStore.value.services.get(about);
  const isNode = [...clusterStore.value.nodes.values()].some((node) => node.hostname === machine);
  const ofSource = finding.subject === "git" && linkTo("sources");
  const link = ofSource || (service ? linkTo(`services/${about}`) : isNode && linkTo(`machine/${machine}`));
  const name = service?.id || machine || about || "Cluster";
  const silence = { stack, service: service?.name ?? "", machine: stack ? "" : machine };
  return (
    <li class="problem">
      <div>
        <div class="row">
          <strong>{link ? <a href={link}>{name}</a> : name}</strong>
          <Badge tone={alert.silenced ? "idle" : toneOf(finding)}>
            {finding.part === "rollout" ? finding.part : finding.subject}
            {alert.silenced && ", silenced"}
          </Badge>
          <small>
            <Ago ms={alert.sinceMs} />
            {alert.causedBy && `, after the loss of ${alert.causedBy}`}
          </small>
        </div>
        <p>
          <Prose text={finding.problem} />
        </p>
        <p class="muted">
          Remedy: <Prose text={finding.remedy} />
        </p>
      </div>
      {may("operate", stack) && !alert.silenced && (stack || machine) && (
        <Action
          label="Silence"
          title={`Send no new alerts about ${wordsOf(silence).at(-1)}?`}
          command={({ hours = "1" }) => ["alert", "silence", ...wordsOf(silence), "--for", `${hours}h`]}
          run={({ hours }) => callApi("Alerting/SetSilence", { silence, lastsMs: `${Number(hours) * 3_600_000}` })}
        >
          <Field label="Hours">
            <input type="number" name="hours" min={1} max={720} defaultValue="1" required />
          </Field>
        </Action>
      )}
    </li>
  );
}

function toneOf(finding: Message<"Finding">): "bad" | "warn" {
  return finding.outage ? "bad" : "warn";
}

function wordsOf({
  stack,
  service,
  machine,
}: Pick<Message<"AlertSilence">, "stack" | "service" | "machine">): string[] {
  return [...(stack ? [service ? `${stack}/${service}` : stack] : []), ...(machine ? ["--machine", machine] : [])];
}
