import { nowMs } from "../api/client";
import { listStacks } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Origin } from "../sources/marks";
import { Field, Form } from "../ui/Form";
import { QuerySelect, QueryTime, useQueryTime } from "../ui/filters";
import { formatEnum, formatTime, showControls } from "../ui/format";
import { Loaded } from "../ui/Loaded";
import { Page } from "../ui/layout";
import { Badge, Command, Prose } from "../ui/marks";
import { linkTo, routeStore, setQuery } from "../ui/route";
import { type Column, Table, textColumn } from "../ui/Table";
import { toFlags } from "../ui/words";
import { describeAction } from "./audit";

const last = 200;

const columns: Column<Message<"AuditRecord">>[] = [
  {
    title: "Action",
    cell: (record) => (
      <div class="sentence">
        {showControls(describeAction(record.action) || record.method)}
        {record.reason && (
          <p>
            <small>
              <Prose text={record.reason} />
            </small>
          </p>
        )}
        <Origin origin={record.origin} />
      </div>
    ),
  },
  textColumn("Stack", (record) => record.stack),
  {
    title: "User",
    sort: (record) => record.user,
    cell: ({ user, login, tokenMadeBy }) => (
      <>
        {showControls(user) || (login ? "Unknown token" : "–")}{" "}
        {(!user || user.startsWith("token:")) && <small>{showControls(login)} </small>}
        {tokenMadeBy && <small>by {showControls(tokenMadeBy)}</small>}
      </>
    ),
  },
  textColumn("From", (record) => record.address),
  { title: "Time", sort: ({ atMs }) => Number(atMs), cell: ({ atMs }) => <time>{formatTime(Number(atMs))}</time> },
  {
    title: "Outcome",
    cell: ({ outcome, reason, repeats }) => (
      <Badge tone={reason ? "warn" : "idle"}>
        {formatEnum(outcome)}
        {repeats > 0 && ` ${repeats + 1} times`}
      </Badge>
    ),
  },
];

export function AuditPage() {
  const { stack = "", user = "" } = routeStore.use().query;
  const [since, until] = [useQueryTime("since"), useQueryTime("until")];
  const result = useCall("Accounts/ListAudit", { stack, user, sinceMs: `${since}`, untilMs: `${until}`, last });
  const named = [...listStacks(), ...(result.data?.records.map((record) => record.stack) ?? [])];
  const stacks = [...new Set(named)].filter((name) => name && may("own", name)).sort();
  const age = (ms: number) => (ms ? `${Math.max(0, Math.round((nowMs() - ms) / 60_000))}m` : "");
  return (
    <Page title="Audit trail" about="Changes, shells and refused calls. Times are those of your time zone.">
      <div class="filters">
        <Form label="Filter" submit={async (values) => setQuery({ user: values.user?.trim() })}>
          <Field label="User">
            <input key={user} type="search" name="user" autocapitalize="off" defaultValue={user} />
          </Field>
        </Form>
        <QuerySelect
          label="Stack"
          name="stack"
          options={[["", "All"], ...stacks.map((name): [string, string] => [name, name])]}
        />
        <QueryTime label="From" name="since" />
        <QueryTime label="Until" name="until" />
      </div>
      <div class="card">
        <Loaded result={result}>
          {({ records }) => (
            <>
              <Table
                rows={records.toReversed()}
                columns={columns}
                keyOf={(record) => record.number}
                pageSize={20}
                empty="No record matches."
              />
              {records.length === last && (
                <p class="foot">
                  <a href={linkTo("audit", { stack, user, since, until: Number(records[0]?.atMs) + 1 })}>
                    Older records
                  </a>
                </p>
              )}
            </>
          )}
        </Loaded>
      </div>
      <Command words={["audit", ...toFlags({ stack, user, since: age(since), until: age(until) })]} />
    </Page>
  );
}
