import { callApi } from "../api/client";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import { CheckField } from "../ui/fields";
import { formatCount, formatEnum } from "../ui/format";
import { Loaded, Warnings } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { RareWork } from "../ui/RareWork";
import { NewestBackups } from "../volumes/NewestBackups";
import { BackupFacts, PlanFields } from "../volumes/PlanFields";
import { deletesBackups, readClusterPlan, refuseChanged, toPlanWords } from "../volumes/plans";
import { Rehearsals, RehearseNow } from "../volumes/Rehearsals";
import { RegistryLogins } from "./RegistryLogins";

const schedule = ["cluster", "backup", "schedule"];
const oldAuthority =
  "The CA has changed since the last backup, so workers would refuse a restored cluster. Back up now.";

export function ClusterPage() {
  const known = useCall("Api/ListStacks", {}, 10_000);
  return (
    <Page
      title="Cluster"
      about="A backup of the cluster has its stacks, secrets and users. Its schedule can also save all other data."
    >
      <ClusterBackups />
      <Card title="Newest backups">
        <Loaded result={useCall("Api/ListVolumeBackups", {}, 10_000)}>
          {({ data }) => <NewestBackups data={data} />}
        </Loaded>
      </Card>
      <Card
        title="Rehearsals of backups"
        actions={!!known.data?.stacks.length && <RehearseNow stacks={known.data.stacks} />}
      >
        <Loaded result={known}>{({ stacks }) => <Rehearsals stacks={stacks} />}</Loaded>
      </Card>
      <RegistryLogins />
      <Settings />
    </Page>
  );
}

function ClusterBackups() {
  // Without a plan, the call only reads.
  const result = useCall("Api/ScheduleBackups", {}, 10_000);
  return (
    <Card title="Backups of the cluster" actions={result.data && <BackupActions plan={result.data.plan} />}>
      <Loaded result={result}>
        {(record) => (
          <>
            <Warnings texts={record.hasOldAuthority ? [oldAuthority] : []} />
            <BackupFacts record={record} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function BackupActions({ plan }: { plan?: Message<"BackupPlan"> }) {
  const backUp = async () => {
    const record = await callApi("Api/ScheduleBackups", { now: true });
    if (!record.plan) throw new Error("somebody has ended the schedule meanwhile");
    if (record.failed) throw new Error(record.failed.error);
    const { schedules } = await callApi("Api/ListVolumeBackups", {});
    const failed = schedules.flatMap(({ volume, record: own }) =>
      own?.failed ? `${volume}: ${own.failed.error}` : [],
    );
    if (failed.length > 0) throw new Error(`the state is saved, but not ${failed.join("; ")}`);
  };
  return (
    <>
      <Action
        label="Schedule"
        tone={plan ? undefined : "primary"}
        confirmName={(values) => (deletesBackups(values, plan) ? "cluster" : undefined)}
        title="Back up the cluster regularly"
        command={(values) => [...schedule, ...toPlanWords(values)]}
        run={async (values) => {
          refuseChanged(plan, (await callApi("Api/ScheduleBackups", {})).plan);
          await callApi("Api/ScheduleBackups", readClusterPlan(values));
        }}
      >
        {(values) => (
          <>
            <PlanFields plan={plan} values={values} />
            <CheckField label="Save only the state, without volumes and images" name="stateOnly" />
            {!values.stateOnly && (
              <CheckField label="Store only changes, with restic" name="incremental" isSet={plan?.incremental} />
            )}
          </>
        )}
      </Action>
      {plan && (
        <>
          <Action
            label="Back up now"
            title="Back up the cluster now?"
            command={() => ["cluster", "backup", "now"]}
            run={backUp}
          />
          <Action
            label="End schedule"
            tone="danger"
            confirmName="cluster"
            title="Make no more backups of the cluster?"
            command={() => [...schedule, "--off"]}
            run={() => callApi("Api/ScheduleBackups", { off: true })}
          >
            <p>The stored backups stay, but later changes are lost together with the servers.</p>
          </Action>
        </>
      )}
    </>
  );
}

function Settings() {
  const result = useCall("Api/GetClusterInfo", {}, 30_000);
  const access = useCall("ClusterAccess/ListAccess", {}, 30_000).data;
  const authority = useCall("ClusterAccess/GetAuthorityStatus", {}, 30_000).data;
  const registry = useCall("Api/ListRegistry", {}, 30_000).data;
  const networks = useCall("Api/ListNetworks", {}, 30_000).data;
  const count = (items: unknown[] | undefined, noun: string) => (items ? formatCount(items.length, noun) : "–");
  return (
    <Card title="In a terminal">
      <Loaded result={result}>
        {({ version, locked, nodesReady, nodesTotal, settings }) => (
          <ul>
            <RareWork title="Release" words={["upgrade"]}>
              {version}
            </RareWork>
            <RareWork title="Workers" words={["node", "add", "HOST"]}>
              {nodesReady} of {nodesTotal} are ready
            </RareWork>
            <RareWork title="Join tokens" words={["cluster", "token", "ls"]}>
              {count(access?.tokens, "token")}
            </RareWork>
            <RareWork title="Lock" words={["cluster", "lock"]}>
              {locked ? "Servers need the unlock key after a start" : "Servers read secrets without an unlock key"}
            </RareWork>
            <RareWork title="Certificate authority" words={["cluster", "ca", "rotate"]}>
              {authority?.phase === "ROTATION_NONE" ? "No rotation is under way" : formatEnum(authority?.phase ?? "–")}
            </RareWork>
            <RareWork title="Registry" words={["registry", "ls"]}>
              {count(registry?.repositories, "image name")}
            </RareWork>
            <RareWork title="Networks" words={["network", "ls"]}>
              {count(networks?.networks, "network")}
            </RareWork>
            <RareWork title="Settings" words={["cluster", "set"]}>
              Rebalancing is {settings?.rebalance ? "on" : "off"}, WireGuard is {settings?.wireguard ? "on" : "off"}
            </RareWork>
          </ul>
        )}
      </Loaded>
    </Card>
  );
}
