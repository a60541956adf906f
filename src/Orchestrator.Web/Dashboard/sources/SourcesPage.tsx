import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { PlannedActions } from "../stacks/PlanView";
import { showControls } from "../ui/format";
import { Empty, Loaded, Notice } from "../ui/Loaded";
import { Card, Page } from "../ui/layout";
import { Ago, Prose } from "../ui/marks";
import { actionColumn, type Column, Table, textColumn, timeColumn } from "../ui/Table";
import { DeployAgain, Repair, ReviewPlan, SourceActions } from "./actions";
import { Commit, RunLink, StateBadge } from "./marks";
import { AddSource, SourceEdits } from "./SourceEdits";
import { SourceKeys } from "./SourceKeys";
import { describeRef, type Run, type Source, stateOfRun, stateOfSource, stateOfStack } from "./states";

type Status = Message<"SourceStatus">;
type Stack = Message<"GitStack">;

export function SourcesPage({ id }: { id: string }) {
  const result = useCall("GitSources/ListSources", { name: id }, 3000);
  return (
    <Page
      title={id ? `Source ${id}` : "Sources"}
      about="A commit deploys the stacks whose files it changes."
      actions={!id && <AddSource />}
    >
      <Loaded result={result}>
        {({ sources }) => (
          <>
            {sources.length === 0 && <Empty>The cluster follows no Git repository yet.</Empty>}
            {sources.map(
              ({ source, ...status }) =>
                source && <SourceCard key={source.name} source={source} status={status} rows={id ? 50 : 5} />,
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function SourceCard({ source, status, rows }: { source: Source; status: Omit<Status, "source">; rows: number }) {
  const { settings } = source;
  const actions = (
    <>
      <StateBadge state={stateOfSource(source, status.findings.length)} />
      <SourceActions source={source} />
      <SourceEdits source={source} />
    </>
  );
  return (
    <Card title={source.name} actions={actions}>
      <div class="source">
        <div class="about">
          <p class="muted">
            It follows {settings && describeRef(settings)} of <code>{settings?.url}</code>, with the rights of{" "}
            {status.owner}. Last poll: <Ago ms={status.polledMs} />.
          </p>
          {source.head && <Commit commit={source.head} />}
          {status.findings.map((finding) => (
            <Problem key={finding.stack + finding.part + finding.problem} finding={finding} />
          ))}
          <details>
            <summary>Keys</summary>
            <div class="lines">
              <SourceKeys source={source} />
              <small>
                <Prose text="`orc git deploy-key --rotate` and `orc git key --rotate` replace them." />
              </small>
            </div>
          </details>
        </div>
        <Table
          rows={source.stacks}
          columns={stackColumns(source, status.drifts)}
          keyOf={(stack) => stack.name}
          pageSize={2 * rows}
          empty="No stack was found yet."
        />
        {status.drifts.map(({ stack, actions }) => (
          <div key={stack} class="drift">
            <h3>These changes would return {stack} to its commit</h3>
            <PlannedActions actions={actions} />
          </div>
        ))}
        {source.runs.length > 0 && (
          <Table
            rows={source.runs.toReversed()}
            columns={runColumns(source)}
            keyOf={(run) => `${run.number}`}
            pageSize={rows}
            empty=""
          />
        )}
      </div>
    </Card>
  );
}

function Problem({ finding }: { finding: Message<"Finding"> }) {
  return (
    <Notice tone="warn">
      <p>
        <Prose text={finding.problem} />
      </p>
      <p>
        Remedy: <Prose text={finding.remedy} />
      </p>
    </Notice>
  );
}

function stackColumns(source: Source, drifts: Status["drifts"]): Column<Stack>[] {
  const hasDrifted = (stack: Stack) => drifts.some((drift) => drift.stack === stack.name);
  return [
    textColumn("Stack", (stack) => stack.name),
    { title: "State", cell: (stack) => <StateBadge state={stateOfStack(source, stack, hasDrifted(stack))} /> },
    { title: "Directory", cell: (stack) => <bdi>{showControls(stack.directory)}</bdi> },
    { title: "Deployed commit", cell: (stack) => <Commit commit={stack.deployed} /> },
    actionColumn((stack) =>
      hasDrifted(stack) ? <Repair source={source} stack={stack} /> : <DeployAgain source={source} stack={stack.name} />,
    ),
  ];
}

function runColumns(source: Source): Column<Run>[] {
  return [
    { title: "Run", cell: (run) => <RunLink source={source.name} run={run.number} /> },
    { title: "Result", cell: (run) => <StateBadge state={stateOfRun(run)} /> },
    textColumn("Stack", (run) => run.stack),
    { title: "Commit", cell: (run) => <Commit commit={run.commit} /> },
    timeColumn("Begun", (run) => run.createdMs),
    actionColumn((run) => <ReviewPlan source={source} run={run} />),
  ];
}
