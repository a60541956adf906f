import { useState } from "preact/hooks";
import { callApi } from "../api/client";
import { clusterStore, listServices, type Service } from "../api/cluster";
import { may } from "../api/session";
import { Action } from "../ui/Action";
import { DryRun } from "../ui/DryRun";
import { Field, type Values } from "../ui/Form";
import { formatTime } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { Diff } from "../ui/marks";
import { linkTo } from "../ui/route";
import { proposeVersion, type Report } from "./rollouts";

const verbs = {
  Pause: ["ROLLOUT_PAUSE", "No further replica is replaced until you resume the rollout."],
  Resume: ["ROLLOUT_RESUME", "The rollout goes on to replace replicas."],
  Restart: ["ROLLOUT_RESTART", "A rollout replaces every replica, and keeps the settings."],
} as const;

export function ServiceActions({ service, report }: { service: Service; report?: Report }) {
  const { id, stack, name, spec } = service;
  if (!may("operate", stack) || service.removing || service.run) return null;
  return (
    <>
      {service.stopped && (
        <Action
          label="Start"
          tone="primary"
          title={`Start ${id}?`}
          command={() => ["compose", "-p", stack, "start", name]}
          run={() => callApi("Api/StartStack", { name: stack, services: [name] })}
        >
          <p>It gets the number of replicas that it had.</p>
        </Action>
      )}
      {spec?.job && !service.stopped && (
        <Action
          label="Run now"
          title={`Run ${id} now?`}
          command={() => ["service", "run", id]}
          run={({ requestId }) => callApi("Api/StartRun", { service: id, requestId })}
        >
          <RequestId />
        </Action>
      )}
      {spec?.job && may("deploy", stack) && <StopRun job={service} />}
      {service.status.condition === "CONDITION_SLEEPING" && (
        <Action
          label="Wake"
          title={`Wake ${id}?`}
          command={() => ["service", "wake", id]}
          run={() => callApi("Api/WakeService", { service: id })}
        >
          <p>The services that it needs wake, too. It sleeps again after its idle time.</p>
        </Action>
      )}
      {!spec?.job && !service.stopped && <Steering service={service} report={report} />}
      {may("deploy", stack) && (
        <>
          <a class="step" href={linkTo(`edit/${stack}`, { service: name })}>
            Edit
          </a>
          <Action
            label="Remove"
            tone="danger"
            title={`Remove the service ${id}?`}
            confirmName={id}
            command={() => ["service", "rm", id]}
            run={() => callApi("Api/RemoveService", { service: id })}
          >
            <p>
              Its replicas stop, and its ports, routes and earlier versions are removed. Named volumes keep their data.
              The next apply of a file with this service starts it again.
            </p>
            <Dependents service={service} />
            <DryRun method="DryRuns/RemoveService" request={{ service: id }} />
          </Action>
        </>
      )}
    </>
  );
}

function StopRun({ job }: { job: Service }) {
  const { services } = clusterStore.use();
  const active = job.runs.filter((id) => services.get(id)?.run?.state === "RUN_ACTIVE" && !services.get(id)?.removing);
  const [oldest] = active;
  if (!oldest) return null;
  return (
    <Action
      label="Stop run"
      title={`Stop a run of ${job.id}?`}
      command={({ run = oldest }) => ["service", "rm", run]}
      run={({ run = oldest }) => callApi("Api/RemoveService", { service: run })}
    >
      <Field label="Run">
        <select name="run" required>
          {active.map((id) => (
            <option key={id}>{id}</option>
          ))}
        </select>
      </Field>
      <p>Its replicas stop. The job keeps its schedule.</p>
    </Action>
  );
}

function Dependents({ service: { stack, name } }: { service: Service }) {
  const needs = ({ spec }: Service) =>
    spec?.affinity.includes(name) || spec?.dependsOn.some((each) => each.service === name);
  const names = listServices()
    .filter((other) => other.stack === stack && needs(other))
    .map((other) => other.name);
  return names.length > 0 ? <Notice tone="warn">These services need it: {names.join(", ")}.</Notice> : null;
}

/** The id lasts as long as its dialog, so a second tap after a lost answer starts no second run. */
function RequestId() {
  const [id] = useState(() => crypto.randomUUID());
  return <input type="hidden" name="requestId" value={id} />;
}

function sharesFiles({ spec }: Service): boolean {
  if (!spec || spec.stableIdentity || spec.volumeOverlap) return false;
  return !!spec.container?.mounts.some(({ type, readOnly }) => type !== "TMPFS" && !readOnly);
}

function Steering({ service, report }: { service: Service; report?: Report }) {
  const { id, rollout, spec } = service;
  const isPaused = rollout?.state === "ROLLOUT_PAUSED" || rollout?.held;
  return (
    <>
      {rollout?.state === "ROLLOUT_RUNNING" && !isPaused && <Steer id={id} label="Pause" />}
      {isPaused && <Steer id={id} label="Resume" />}
      {spec?.mode === "REPLICATED" && (
        <Action
          label="Scale"
          title={`Scale ${id}`}
          command={({ count = "N" }) => ["service", "scale", id, count]}
          run={({ count }) => callApi("Api/ScaleService", { service: id, replicas: Number(count) })}
        >
          <Field label="Replicas">
            <input type="number" name="count" min={0} defaultValue={`${service.spec?.replicas}`} required />
          </Field>
          {spec.replicas <= 1 && sharesFiles(service) && (
            <p class="notice warn">The replicas write to the same files, which destroys a database.</p>
          )}
        </Action>
      )}
      <Steer id={id} label="Restart" />
      {!!report?.earlier.length && <RollBack id={id} report={report} />}
    </>
  );
}

function Steer({ id, label }: { id: string; label: keyof typeof verbs }) {
  const [verb, effect] = verbs[label];
  return (
    <Action
      label={label}
      title={`${label} ${id}?`}
      command={() => ["rollout", label.toLowerCase(), id]}
      run={() => callApi("Api/SteerRollout", { service: id, verb })}
    >
      <p>{effect}</p>
    </Action>
  );
}

function RollBack({ id, report }: { id: string; report: Report }) {
  const { earlier, specRevision } = report;
  const chosen = ({ version }: Values) =>
    version ? earlier.find((old) => `${old.version}` === version) : proposeVersion(report);
  const target = (values: Values) => [
    id,
    ...(chosen(values)?.usual ? [] : ["--to", `${chosen(values)?.version ?? "VERSION"}`]),
  ];
  return (
    <Action
      label="Roll back"
      title={`Roll back ${id}?`}
      command={(values) => ["rollback", ...target(values)]}
      run={(values) =>
        callApi("Api/SteerRollout", {
          service: id,
          verb: "ROLLOUT_UNDO",
          toVersion: chosen(values)?.version,
          expectedSpecRevision: specRevision,
        })
      }
    >
      {(values) => (
        <>
          <Field label="Version">
            <select name="version" value={`${chosen(values)?.version ?? ""}`} required>
              {!chosen(values) && <option value="">Choose a version</option>}
              {earlier.map(({ version, image, replacedMs, good }) => (
                <option key={version} value={version}>
                  {version}: {image.split("/").at(-1)}, {good ? "until" : "not completed, left"}{" "}
                  {formatTime(Number(replacedMs)).slice(0, 16)}
                </option>
              ))}
            </select>
          </Field>
          {chosen(values)?.changes.length ? (
            <Diff lines={chosen(values)?.changes ?? []} />
          ) : (
            <p>
              {chosen(values)
                ? "This version has the same settings as the present one."
                : "The kept versions were aborted, undone or never completed."}
            </p>
          )}
          <p>Volumes keep their present data.</p>
          <p class="muted">
            The command's long form is <code>{["orc rollout undo", ...target(values)].join(" ")}</code>.
          </p>
        </>
      )}
    </Action>
  );
}
