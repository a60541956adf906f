import { callApi } from "../api/client";
import type { Service } from "../api/cluster";
import { may } from "../api/session";
import { Action } from "../ui/Action";
import { formatLatency } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { Ago, Diff } from "../ui/marks";
import { type Column, Table } from "../ui/Table";
import {
  describeErrors,
  describeReplicas,
  describeRollout,
  describeVerdict,
  type Report,
  type Traffic,
} from "./rollouts";

type Row = Traffic & { age: string };

const facts: Column<Row>[] = [
  { title: "Version", cell: ({ version, age }) => <strong>{`${age}: version ${version}`}</strong> },
  { title: "Replicas", cell: describeReplicas },
];
const measures: Column<Row>[] = [
  { title: "Requests", kind: "number", cell: ({ requests }) => Number(requests).toLocaleString("en") },
  { title: "Errors", kind: "number", cell: describeErrors },
  { title: "Median", kind: "number", cell: ({ latency }) => formatLatency(latency || undefined) },
  { title: "p99", kind: "number", cell: ({ latencyHigh }) => formatLatency(latencyHigh || undefined) },
];

/** Shows a rollout beside the version that it replaces. */
export function RolloutBanner({ service, report }: { service: Service; report: Report }) {
  const { present, old, verdict, sinceMs } = report;
  if (!present || !old || service.rollout?.state === "ROLLOUT_COMPLETE" || service.spec?.job) return null;
  const isMeasured = verdict !== "TRAFFIC_VERDICT_NO_ROUTE" && verdict !== "TRAFFIC_VERDICT_NO_TRAFFIC";
  return (
    <div class="rollout">
      <Card
        title={describeRollout(service)}
        actions={may("operate", service.stack) && <Decisions service={service} report={report} />}
      >
        <div class="lines">
          <Findings report={report} />
        </div>
        <Table
          rows={[
            { ...present, age: "New" },
            { ...old, age: "Old" },
          ]}
          columns={isMeasured ? [...facts, ...measures] : facts}
          keyOf={({ age }) => age}
          empty=""
        />
        {isMeasured && (
          <p class="foot">
            <small>
              {Number(sinceMs) > 0 && (
                <>
                  The count began <Ago ms={sinceMs} />.{" "}
                </>
              )}
              New values arrive every 15 seconds. Errors are answers with a status from 500.
            </small>
          </p>
        )}
      </Card>
    </div>
  );
}

function Findings({ report }: { report: Report }) {
  const [tone, text] = describeVerdict(report);
  return (
    <>
      {report.changes.length ? <Diff lines={report.changes} /> : <p>Both versions have the same settings.</p>}
      <Notice tone={tone}>{text}</Notice>
    </>
  );
}

// Each call names the version of the report, so the server refuses it if somebody has applied another one since.
function Decisions({ service: { id, rollout }, report }: { service: Service; report: Report }) {
  const read = { service: id, expectedSpecRevision: report.specRevision };
  return (
    <>
      {rollout?.state === "ROLLOUT_CANARY" && (
        <Action
          label="Promote"
          tone="primary"
          title={`Promote version ${report.present?.version} of ${id}?`}
          command={() => ["rollout", "promote", id]}
          run={() => callApi("Api/SteerRollout", { ...read, verb: "ROLLOUT_PROMOTE" })}
        >
          <Findings report={report} />
          <p>This version then gets all traffic.</p>
        </Action>
      )}
      {!rollout?.rolledBack && (
        <Action
          label="Abort"
          title={`Abort version ${report.present?.version} of ${id}?`}
          command={() => ["rollout", "abort", id]}
          run={() => callApi("Api/SteerRollout", { ...read, verb: "ROLLOUT_UNDO", toVersion: report.old?.version })}
        >
          <p>The service returns to version {report.old?.version}.</p>
        </Action>
      )}
    </>
  );
}
