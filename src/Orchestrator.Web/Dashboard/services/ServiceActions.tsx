import { callApi } from "../api/client";
import type { Service } from "../api/cluster";
import { may } from "../api/session";
import { Action } from "../ui/Action";
import { Field } from "../ui/Form";
import { formatEnum } from "../ui/format";

const verbs = {
  promote: ["ROLLOUT_PROMOTE", "The new version replaces all remaining replicas."],
  pause: ["ROLLOUT_PAUSE", "No further replica is replaced until you resume the rollout."],
  resume: ["ROLLOUT_RESUME", "The rollout goes on to replace replicas."],
  restart: ["ROLLOUT_RESTART", "A rollout replaces every replica, and keeps the settings."],
  undo: ["ROLLOUT_UNDO", "The service returns to the last earlier version whose rollout was completed."],
} as const;

export function ServiceActions({ service }: { service: Service }) {
  const { id, rollout, spec } = service;
  if (!may("operate", service.stack) || service.removing || service.run) return null;
  if (spec?.job)
    return (
      <Action
        label="Run now"
        title={`Run ${id} now?`}
        command={() => ["service", "run", id]}
        run={() => callApi("Api/StartRun", { service: id })}
      />
    );
  const isPaused = rollout?.state === "ROLLOUT_PAUSED" || rollout?.held;
  return (
    <>
      {rollout?.state === "ROLLOUT_CANARY" && <Steer id={id} word="promote" />}
      {rollout?.state === "ROLLOUT_RUNNING" && !isPaused && <Steer id={id} word="pause" />}
      {isPaused && <Steer id={id} word="resume" />}
      {spec?.mode === "REPLICATED" && (
        <Action
          label="Scale"
          title={`Scale ${id}`}
          command={({ count = "N" }) => ["service", "scale", id, count]}
          run={({ count }) => callApi("Api/ScaleService", { service: id, replicas: Number(count) })}
        >
          <Field label="Replicas">
            <input type="number" name="count" min={0} defaultValue={`${service.status.asked}`} required />
          </Field>
        </Action>
      )}
      <Steer id={id} word="restart" />
      {service.history.some((version) => version.good) && <Steer id={id} word="undo" />}
    </>
  );
}

function Steer({ id, word }: { id: string; word: keyof typeof verbs }) {
  const [verb, effect] = verbs[word];
  const label = word === "undo" ? "Roll back" : formatEnum(verb);
  return (
    <Action
      label={label}
      title={`${label} ${id}?`}
      command={() => ["rollout", word, id]}
      run={() => callApi("Api/SteerRollout", { service: id, verb })}
    >
      <p>{effect}</p>
    </Action>
  );
}
