import { may, mayAnywhere } from "../api/session";
import { linkTo } from "../ui/route";

/** How many of each thing the cluster has. A number is undefined while it is unknown. */
export interface Counts {
  /** A single machine that is both server and worker does not count. */
  addedWorkers?: number;
  stacks?: number;
  sources?: number;
  channels?: number;
  users?: number;
  backups?: number;
}

export interface Step {
  title: string;
  about: string;
  link?: string;
  isDone?: boolean;
}

/** Lists the steps that the user's roles allow. */
export function listSteps(counts: Counts): Step[] {
  const [owns, deploys] = [may("own"), mayAnywhere("deploy")];
  const all: [boolean, keyof Counts, string, string, string?][] = [
    [
      owns,
      "addedWorkers",
      "Add a worker",
      "Run `orc node add root@HOST` on your laptop. It sets the machine up by ssh.",
    ],
    [
      deploys,
      "stacks",
      "Apply a template",
      "Run an example, or paste a compose file of your own.",
      linkTo("templates"),
    ],
    [
      deploys,
      "sources",
      "Follow a Git repository",
      "Each commit then deploys the stacks that it changes.",
      linkTo("sources", { do: "git add" }),
    ],
    [
      owns,
      "channels",
      "Add an alert channel",
      "The cluster tells you of problems by mail, chat or webhook.",
      linkTo("channels", { do: "Add channel" }),
    ],
    [owns, "users", "Invite somebody", "Each person gets a login and a role.", linkTo("access", { do: "user add" })],
    [
      owns,
      "backups",
      "Schedule backups",
      "One schedule saves the cluster's settings and all volumes.",
      linkTo("cluster", { do: "cluster backup schedule" }),
    ],
  ];
  return all
    .filter(([isAllowed]) => isAllowed)
    .map(([, thing, title, about, link]) => {
      const count = counts[thing];
      return { title, about, link, isDone: count === undefined ? undefined : count > 0 };
    });
}

export function countAddedWorkers(workers: string[], servers: string[]): number {
  return workers.length === 1 && servers.includes(workers[0] ?? "") ? 0 : workers.length;
}
