import { callApi } from "../api/client";
import { clusterStore, listStacks } from "../api/cluster";
import { parentOf } from "../api/names";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Action } from "../ui/Action";
import type { Values } from "../ui/Form";
import { ChoiceField, NumberField, TextField } from "../ui/fields";
import { formatBytes, formatNumber, showControls } from "../ui/format";
import { Loaded, Notice } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { Meter, Prose } from "../ui/marks";
import { routeStore } from "../ui/route";
import { actionColumn, type Column, Table, textColumn } from "../ui/Table";
import { allStacks, type Demands, describeDemands, readDemands, showDemands } from "./demands";
import { readQuota, showQuota } from "./quotas";

type Quota = Message<"Quota">;
type Row = { stack: string; permits: string[]; quota?: Quota; used?: Quota; demands?: Demands };

const columns: Column<Row>[] = [
  textColumn("Stack", (row) => (row.stack === allStacks ? "All stacks" : row.stack)),
  {
    title: "Permits",
    cell: ({ permits }) => (
      <span class="row">
        {permits.length ? permits.map((one) => <code key={one}>{showControls(one)}</code>) : "None"}
      </span>
    ),
  },
  textColumn("Demands", (row) => describeDemands(row.demands).join("; ") || "None"),
  share("Replicas", "replicas", String),
  share("CPUs", "nanoCpus", (count) => formatNumber(count / 1e9)),
  share("Memory", "memoryBytes", formatBytes),
  actionColumn((row) => may("own", row.stack) && <RowActions row={row} />),
];

export function PoliciesPage() {
  clusterStore.use();
  return (
    <Page
      title="Permits and quotas"
      about="A permit lets the deployers of a stack reach beyond it. A quota limits what the stack may ask for."
      actions={may("own") && <Allow />}
    >
      <div class="card">
        <Loaded result={useCall("Api/ListPolicies", {})}>
          {({ policies }) => {
            const stacks = listStacks().filter((stack) => !parentOf(stack));
            const rows = new Map<string, Row>(stacks.map((stack) => [stack, { stack, permits: [] }]));
            for (const { policy, used } of policies) if (policy) rows.set(policy.stack, { ...policy, used });
            return (
              <Table
                rows={[...rows.values()]}
                columns={columns}
                keyOf={(row) => row.stack}
                sortBy="Stack"
                pageSize={500}
                empty="There is no stack yet."
              />
            );
          }}
        </Loaded>
      </div>
    </Page>
  );
}

function share(title: string, key: keyof Quota, format: (count: number) => string): Column<Row> {
  return {
    title,
    kind: "number",
    cell: ({ quota, used }) => {
      const [taken, most] = [Number(used?.[key] ?? 0), Number(quota?.[key] ?? 0)];
      if (!most) return <span class="muted">No limit</span>;
      return (
        <Meter share={taken / most}>
          {format(taken)} <small>of {format(most)}</small>
        </Meter>
      );
    },
  };
}

/** Without a stack, it asks for one, because a first apply may need a permit, too. */
function Allow({ stack }: { stack?: string }) {
  const stackOf = (values: Values) => stack ?? values.stack?.trim();
  return (
    <Action
      label={stack ? "Allow" : "Allow for a new stack"}
      title={stack ? `Give ${stack} a permit` : "Give a permit before the first apply"}
      command={(values) => ["stack", "allow", stackOf(values) || "STACK", values.permit?.trim() || "PERMIT"]}
      run={(values) => callApi("Api/UpdatePolicy", { stack: stackOf(values), allow: [values.permit?.trim() ?? ""] })}
    >
      {!stack && <TextField label="Stack" name="stack" required />}
      <TextField label="Permit" name="permit" value={routeStore.value.query.permit} hint="network:proxy" required />
      <Notice tone="warn">
        <Prose text="A refused apply names its permit. Some, such as `privileged` or `path:/`, give the deployers a whole machine." />
      </Notice>
    </Action>
  );
}

function Demand({ stack, demands }: Pick<Row, "stack" | "demands">) {
  const [shown, isOne] = [showDemands(demands), stack !== allStacks];
  const levels = [["none"], ["user"], ["sandbox"]];
  return (
    <Action
      label="Demand"
      title={`Demand isolation of ${isOne ? stack : "all stacks"}`}
      command={(values) => ["stack", "demand", isOne ? stack : "--all-stacks", ...readDemands(values, shown).flags]}
      run={(values) => callApi("Api/UpdatePolicy", { stack, demands: readDemands(values, shown).change })}
    >
      <ChoiceField label="Services and builds" name="isolation" options={levels} value={shown.isolation} />
      <ChoiceField label="Previews" name="previews" options={levels} value={shown.previews} />
      <TextField label="Allowed outside hosts, or none" name="egress" value={shown.egress} hint="any" />
      <Notice tone="warn">Another level or a first list replaces the replicas. An edit of a list does not.</Notice>
    </Action>
  );
}

function RowActions({ row: { stack, permits, quota, demands } }: { row: Row }) {
  if (stack === allStacks) return <Demand stack={stack} demands={demands} />;
  const shown = showQuota(quota);
  return (
    <>
      <Allow stack={stack} />
      {permits.length > 0 && (
        <Action
          label="Take back"
          title={`Take a permit from ${stack}`}
          command={({ permit }) => ["stack", "deny", stack, permit || "PERMIT"]}
          run={({ permit = "" }) => callApi("Api/UpdatePolicy", { stack, deny: [permit] })}
        >
          <ChoiceField
            label="Permit"
            name="permit"
            options={[["", "Choose…"], ...permits.map((one) => [one])]}
            required
          />
          <p>Replicas that need the permit stop, unless the cluster's owner has applied them.</p>
        </Action>
      )}
      {may("own") && <Demand stack={stack} demands={demands} />}
      {may("own") && (
        <Action
          label="Set quota"
          title={`Limit ${stack}`}
          command={(values) => ["stack", "quota", stack, ...readQuota(values, quota).flags]}
          run={(values) => callApi("Api/UpdatePolicy", { stack, ...readQuota(values, quota).change })}
        >
          <NumberField label="Replicas" name="replicas" min={0} value={shown.replicas} hint="No limit" />
          <NumberField label="Sum of CPU limits" name="cpus" min={0} step="any" value={shown.cpus} hint="No limit" />
          <NumberField
            label="Sum of memory limits in MiB"
            name="memory"
            min={0}
            step="any"
            value={shown.memory}
            hint="No limit"
          />
          <p>Running replicas stay as they are.</p>
        </Action>
      )}
    </>
  );
}
