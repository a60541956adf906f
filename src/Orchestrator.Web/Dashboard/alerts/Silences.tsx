import { callApi } from "../api/client";
import { clusterStore } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { Action } from "../ui/Action";
import { Field } from "../ui/Form";
import { formatTime } from "../ui/format";
import { Notice } from "../ui/Loaded";
import type { Alert } from "./groups";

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

export function SilenceAction({ alert }: { alert: Alert }) {
  const { stack, about, machine } = alert.finding;
  if (!may("operate", stack) || alert.silenced || !(stack || machine)) return null;
  const silence = { stack, service: clusterStore.value.services.get(about)?.name ?? "", machine: stack ? "" : machine };
  return (
    <Action
      label="Silence"
      tone="quiet"
      title={`Send no new alerts about ${wordsOf(silence).at(-1)}?`}
      command={({ hours = "1" }) => ["alert", "silence", ...wordsOf(silence), "--for", `${hours}h`]}
      run={({ hours }) => callApi("Alerting/SetSilence", { silence, lastsMs: `${Number(hours) * 3_600_000}` })}
    >
      <Field label="Hours">
        <input type="number" name="hours" min={1} max={720} defaultValue="1" required />
      </Field>
    </Action>
  );
}

function wordsOf({
  stack,
  service,
  machine,
}: Pick<Message<"AlertSilence">, "stack" | "service" | "machine">): string[] {
  return [...(stack ? [service ? `${stack}/${service}` : stack] : []), ...(machine ? ["--machine", machine] : [])];
}
