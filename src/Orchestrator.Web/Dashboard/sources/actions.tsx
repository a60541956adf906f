import { callApi } from "../api/client";
import { may } from "../api/session";
import { Action } from "../ui/Action";
import { Notice } from "../ui/Loaded";
import { linkTo } from "../ui/route";
import { Commit } from "./marks";
import { awaitsApproval, commitToDeploy, mayOnSource, type Run, type Source } from "./states";

export function SourceActions({ source }: { source: Source }) {
  const { name, paused } = source;
  if (!mayOnSource("operate", source)) return null;
  return (
    <>
      {!paused && (
        <Action
          label="Sync"
          title={`Look for a new commit of ${name} now?`}
          command={() => ["git", "sync", name]}
          run={() => callApi("GitSources/SyncSource", { name })}
        />
      )}
      <Action
        label={paused ? "Resume" : "Pause"}
        title={`${paused ? "Resume" : "Pause"} ${name}?`}
        command={() => ["git", paused ? "resume" : "pause", name]}
        run={() => callApi("GitSources/PauseSource", { name, paused: !paused })}
      >
        <p>{paused ? "The newest commit is deployed." : "No commit is deployed until you resume the source."}</p>
      </Action>
    </>
  );
}

/** Only the page of a run shows its plan, so a list offers no approval. */
export function ReviewPlan({ source, run }: { source: Source; run: Run }) {
  return awaitsApproval(run) ? <a href={linkTo(`runs/${source.name}/${run.number}`)}>Review the plan</a> : null;
}

export function Approve({ source, run }: { source: Source; run: Run }) {
  if (!awaitsApproval(run) || !may("deploy", run.stack)) return null;
  return (
    <Action
      label="Approve"
      title={`Apply the plan of run ${run.number} to ${run.stack}?`}
      command={() => ["git", "approve", source.name, `${run.number}`]}
      run={() => callApi("GitSources/ApproveRun", { source: source.name, run: run.number })}
    >
      <p>
        <Commit commit={run.commit} />
      </p>
      {run.accepted.length > 0 && (
        <Notice tone="warn">This plan can cost data. Its log names each risk, and your approval accepts them.</Notice>
      )}
    </Action>
  );
}

export function DeployAgain({ source, stack }: { source: Source; stack: string }) {
  const commit = commitToDeploy(source, stack);
  if (!may("deploy", stack) || source.paused || !commit) return null;
  const deploy = async () => {
    const { run } = await callApi("GitSources/DeployFromSource", { stack });
    location.hash = linkTo(`runs/${source.name}/${run}`);
  };
  return (
    <Action
      label="Deploy again"
      title={`Deploy ${stack} from the newest commit?`}
      command={() => ["git", "deploy", stack]}
      run={deploy}
    >
      <p>
        <Commit commit={commit} />
      </p>
      <p>Changes that were made by hand are undone.</p>
    </Action>
  );
}

export function Repair({ source, stack }: { source: Source; stack: Source["stacks"][number] }) {
  if (!may("deploy", stack.name) || source.paused) return null;
  const repair = async () => {
    const { run } = await callApi("GitSources/DeployFromSource", { stack: stack.name, repairs: true });
    location.hash = linkTo(`runs/${source.name}/${run}`);
  };
  return (
    <Action
      label="Repair"
      title={`Return ${stack.name} to its last good commit?`}
      command={() => ["git", "repair", stack.name]}
      run={repair}
    >
      <p>
        <Commit commit={stack.deployed} />
      </p>
      <p>Changes that were made by hand are undone.</p>
    </Action>
  );
}
