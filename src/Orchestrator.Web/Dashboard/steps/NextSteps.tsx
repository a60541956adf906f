import { callApi } from "../api/client";
import { clusterStore, listStacks } from "../api/cluster";
import { may } from "../api/session";
import { usePoll } from "../api/useCall";
import { Icon } from "../ui/Icon";
import { Badge, Prose } from "../ui/marks";
import { countAddedWorkers, listSteps } from "./steps";

/** Offers what a new cluster still lacks. It vanishes when all is done. */
export function NextSteps({ channels, isOpen }: { channels: number; isOpen: boolean }) {
  const { servers, ...counts } = usePoll("steps", isOpen ? 5000 : 60_000, readCounts).data ?? {};
  const workers = [...clusterStore.value.nodes.values()].map(({ hostname }) => hostname);
  const addedWorkers = servers && countAddedWorkers(workers, servers);
  const steps = listSteps({ ...counts, addedWorkers, channels, stacks: listStacks().length });
  if (!steps.some(({ isDone }) => isDone === false)) return null;
  return (
    <details class="card steps" open={isOpen}>
      <summary>
        <strong>Next steps</strong>{" "}
        <small>
          {steps.filter(({ isDone }) => isDone).length} of {steps.length} done
          {may("own") && channels === 0 && !isOpen && ". Nobody is told of problems yet."}
        </small>
      </summary>
      <ol>
        {steps.map(({ title, about, link, isDone }) => (
          <li key={title} class={isDone ? "good" : "idle"}>
            <Icon name={isDone ? "done" : "open"} />
            <div>
              <strong>{link && !isDone ? <a href={link}>{title}</a> : title}</strong>
              <p class="muted">
                <Prose text={about} />
              </p>
            </div>
            {isDone && <Badge tone="good">Done</Badge>}
          </li>
        ))}
      </ol>
    </details>
  );
}

// A list that cannot be read leaves only its own step unknown.
async function readCounts(signal: AbortSignal) {
  const owns = may("own") || undefined;
  const unknown = () => undefined;
  const [info, sources, users, backups] = await Promise.all([
    owns && callApi("Api/GetClusterInfo", {}, signal).catch(unknown),
    callApi("GitSources/ListSources", {}, signal).catch(unknown),
    owns && callApi("Accounts/ListUsers", {}, signal).catch(unknown),
    owns && callApi("Api/ScheduleBackups", {}, signal).catch(unknown),
  ]);
  return {
    servers: info?.servers.map(({ hostname }) => hostname),
    sources: sources?.sources.length,
    users: users && users.users.length + users.groups.length,
    backups: backups && Number(!!backups.plan),
  };
}
