import type { Message } from "../api/types";
import type { Values } from "../ui/Form";
import { NumberField, SecretField, TextField } from "../ui/fields";
import { formatBytes } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { Ago, Badge, Prose } from "../ui/marks";
import { deletesBackups, describeKept, showPlan } from "./plans";

export function PlanFields({ plan, values }: { plan?: Message<"BackupPlan">; values: Values }) {
  const known = showPlan(plan);
  const hint = plan && "Unchanged";
  return (
    <>
      <TextField label="A directory on every server, or s3://BUCKET/PREFIX" name="place" value={known.place} required />
      {values.place?.trim().startsWith("s3:") && (
        <div class="pair">
          <TextField label="S3 server" name="endpoint" value={known.endpoint} hint="Amazon" />
          <TextField label="Region" name="region" value={known.region} hint="us-east-1" />
          <TextField label="Id of the access key" name="accessKey" hint={hint} />
          <SecretField label="Its secret" name="secretKey" hint={hint} />
          <SecretField label="Session token, if any" name="sessionToken" />
        </div>
      )}
      <div class="pair">
        <TextField label="Times, in UTC" name="at" value={known.at} required />
        <NumberField label="Backups to keep" name="keep" min={1} value={known.keep} required />
        <NumberField label="Weekly ones to keep, too" name="keepWeekly" min={0} value={known.keepWeekly} hint="0" />
        <NumberField label="Monthly ones to keep, too" name="keepMonthly" min={0} value={known.keepMonthly} hint="0" />
        <SecretField label="Password" name="password" hint={hint} required={!plan} />
        <SecretField label="The same again" name="again" hint={hint} required={!plan} />
      </div>
      {deletesBackups(values, plan) && (
        <Notice tone="warn">Older backups are deleted. These stay: {describeKept(values)}.</Notice>
      )}
      {plan && values.password && (
        <Notice tone="warn">
          Keep the earlier password, too. The stored backups still need it, and only a terminal can restore them.
        </Notice>
      )}
      <small>
        Times are hourly, daily, weekly, "every 6h" or the five fields of crontab. The first backup is made now. Keep
        the password outside the cluster: no backup can be read without it.
      </small>
    </>
  );
}

type Backups = { record?: Message<"BackupRecord">; rests?: boolean };

export function BackupState({ record, rests }: Backups) {
  if (record?.failed)
    return (
      <>
        <Badge tone="bad">Failed</Badge> <Prose text={`${record.failed.error}.`} />
      </>
    );
  if (record?.checked?.error)
    return (
      <>
        <Badge tone="bad">Damaged</Badge> <Prose text={`A stored backup cannot be read: ${record.checked.error}.`} />
      </>
    );
  if (rests) return <Badge tone="idle">Not running</Badge>;
  return record?.plan ? <Badge tone="good">Scheduled</Badge> : <Badge tone="warn">No regular backup</Badge>;
}

export function BackupFacts({ record, rests }: Backups) {
  const { plan, done } = record ?? {};
  return (
    <ul>
      <li>
        <BackupState record={record} rests={rests} />{" "}
        {plan && (
          <>
            <code>{showPlan(plan).at}</code> to <code>{plan.place}</code>, which keeps {describeKept(showPlan(plan))}.
          </>
        )}{" "}
        {done && (
          <>
            The last one was made <Ago ms={done.atMs} />, and has {formatBytes(Number(done.bytes))}.
          </>
        )}
      </li>
    </ul>
  );
}
