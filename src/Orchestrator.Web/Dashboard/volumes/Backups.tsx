import { callApi } from "../api/client";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import { CheckField, MoreFields, NumberField, TextField } from "../ui/fields";
import { formatCommand, formatTime } from "../ui/format";
import { Loaded } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { Badge } from "../ui/marks";
import { actionColumn, type Column, Table, timeColumn } from "../ui/Table";
import { BackupFacts, PlanFields } from "./PlanFields";
import { deletesBackups, readSchedule, refuseChanged, toPlanWords, usualHours } from "./plans";
import { Overwrite, transfer } from "./transfer";

type Schedule = Message<"VolumeSchedule">;

/** The node is empty unless the volume has a schedule for each machine. */
interface Subject {
  volume: string;
  node: string;
  stack: string;
}

const nameOf = ({ volume, node }: Omit<Subject, "stack">) => (node ? `${volume}@${node}` : volume);

export function Backups({ subject, schedule }: { subject: Subject; schedule?: Schedule }) {
  const actions = (
    <>
      {schedule && <BackUpNow subject={subject} />}
      {may("own") && <SetSchedule subject={subject} known={schedule} />}
      {may("own") && schedule && <EndSchedule subject={subject} />}
    </>
  );
  return (
    <Card title={subject.node ? `Backups on ${subject.node}` : "Backups"} actions={actions}>
      <BackupFacts record={schedule?.record} rests={schedule?.rests} />
      {schedule && (
        <StoredBackups key={schedule.record?.done?.name} subject={subject} check={schedule.record?.checked} />
      )}
    </Card>
  );
}

export function BackUpNow({ subject: { volume, node, stack } }: { subject: Subject }) {
  if (!may("operate", stack)) return null;
  return (
    <Action
      label="Back up now"
      title={`Back up ${nameOf({ volume, node })} now?`}
      command={() => ["volume", "backup", "now", nameOf({ volume, node })]}
      run={async () => {
        const failed = (await callApi("Api/BackupVolume", { volume, node })).record?.failed;
        if (failed) throw new Error(failed.error);
      }}
    />
  );
}

function SetSchedule({ subject, known }: { subject: Subject; known?: Schedule }) {
  const line = (words: string[] = []) => formatCommand(words).slice("orc ".length);
  const hours = `${Number(known?.timeoutMs ?? 0) / 3_600_000 || usualHours}`;
  return (
    <Action
      label="Schedule"
      tone={known ? undefined : "primary"}
      confirmName={(values) => (deletesBackups(values, known?.record?.plan) ? subject.volume : undefined)}
      title={`Back up ${nameOf(subject)} regularly`}
      command={(values) => ["volume", "backup", "schedule", nameOf(subject), ...toPlanWords(values)]}
      run={async (values) => {
        const { schedules } = await callApi("Api/ListVolumeBackups", {});
        refuseChanged(
          known?.record?.plan,
          schedules.find((each) => nameOf(each) === nameOf(known ?? subject))?.record?.plan,
        );
        await callApi("Api/ScheduleVolumeBackups", readSchedule(subject.volume, subject.node, values));
      }}
    >
      {(values) => (
        <>
          <PlanFields plan={known?.record?.plan} values={values} />
          <CheckField
            label="Store only changes, with restic on the servers"
            name="incremental"
            isSet={known?.incremental}
          />
          <MoreFields>
            <TextField label="Command before the copy, without a shell" name="before" value={line(known?.before)} />
            <TextField label="Command after the copy" name="after" value={line(known?.after)} />
            <TextField
              label="Service that runs them, if several use the volume"
              name="service"
              value={known?.service}
            />
            <NumberField label="Time limit in hours" name="hours" min={0} step="any" value={hours} />
            <CheckField label="Stop the replicas during the copy" name="stop" isSet={known?.stop} />
          </MoreFields>
        </>
      )}
    </Action>
  );
}

function EndSchedule({ subject: { volume, node } }: { subject: Subject }) {
  return (
    <Action
      label="End schedule"
      tone="danger"
      confirmName={volume}
      title={`Make no more backups of ${volume}?`}
      command={() => ["volume", "backup", "schedule", nameOf({ volume, node }), "--off"]}
      run={() => callApi("Api/ScheduleVolumeBackups", { schedule: { volume, node, record: {} } })}
    >
      <p>
        The stored backups stay, but the cluster forgets their place and their password. This page lists them no more.
      </p>
    </Action>
  );
}

function StoredBackups({ subject, check }: { subject: Subject; check?: Message<"ClusterBackupReport"> }) {
  const columns: Column<Message<"StoredBackup">>[] = [
    {
      title: "Backup from",
      cell: ({ atMs, name }) => (
        <>
          {formatTime(Number(atMs))} {check?.error && check.name === name && <Badge tone="bad">Damaged</Badge>}
        </>
      ),
    },
    timeColumn("Made", (backup) => backup.atMs),
    actionColumn((backup) =>
      backup.isGone ? "Its snapshot was deleted." : <BackupActions subject={subject} backup={backup} />,
    ),
  ];
  return (
    <div class="ruled">
      <Loaded result={useCall("Api/ListVolumeBackups", { volume: subject.volume, node: subject.node }, 60_000)}>
        {({ backups }) => (
          <Table
            rows={backups}
            columns={columns}
            keyOf={({ name }) => name}
            pageSize={7}
            empty="No backup is stored."
          />
        )}
      </Loaded>
    </div>
  );
}

function BackupActions({ subject, backup }: { subject: Subject; backup: Message<"StoredBackup"> }) {
  const { volume, node, stack } = subject;
  const request = { schedule: { volume, node }, backup: backup.name };
  const time = formatTime(Number(backup.atMs));
  return (
    <>
      {may("operate", stack) && (
        <Action
          label="Verify"
          title={`Verify the backup from ${time}?`}
          command={() => ["volume", "backup", "verify", nameOf(subject), backup.name]}
          run={(_, report) => transfer("Api/VerifyVolumeBackup", request, volume, report)}
        >
          <p>The cluster reads the whole backup as a restore would, and writes nothing.</p>
        </Action>
      )}
      {may("own", stack) && (
        <Overwrite
          label="Restore"
          title={`Restore a backup of ${volume}?`}
          volume={volume}
          node={node}
          from={time}
          backup={request}
          words={["volume", "backup", "restore", nameOf(subject), backup.name]}
          run={(target, report) =>
            transfer("Api/RestoreVolumeBackup", { ...request, ...target }, target.to || volume, report)
          }
        />
      )}
    </>
  );
}
