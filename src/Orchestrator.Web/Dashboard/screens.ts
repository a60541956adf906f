import type { ComponentChildren } from "preact";
import { may, mayAnywhere, type Right } from "./api/session";
import { OverviewPage } from "./OverviewPage";
import { lazyPage } from "./ui/lazyPage";

export interface Screen {
  path: string;
  right: Right;
  /** The right must hold for the whole cluster, and not only for a stack. */
  isOfCluster?: boolean;
  Body: (props: { id: string }) => ComponentChildren;
  /** The entry in the navigation, with the path of its icon. */
  menu?: [label: string, icon: string];
  /** The path of the entry to which the page belongs. With a label, it has an entry below that one. */
  under?: [parent: string, label?: string];
}

const later = lazyPage(() => import("./pages"));
const withEditor = lazyPage(() => import("./editing/pages"));

export const screens: Screen[] = [
  {
    path: "",
    right: "view",
    Body: OverviewPage,
    menu: ["Overview", "M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z"],
  },
  {
    path: "timeline",
    right: "view",
    Body: later("TimelinePage"),
    menu: ["Timeline", "M12 3a9 9 0 1 0 .01 0M12 7v5l3 3"],
  },
  { path: "logs", right: "logs", Body: later("LogsPage"), menu: ["Logs", "M4 6h16M4 12h10M4 18h14"] },
  {
    path: "machines",
    right: "view",
    Body: later("MachinesPage"),
    menu: ["Machines", "M3 4h18v6H3zM3 14h18v6H3zM7 7h.1M7 17h.1"],
  },
  {
    path: "apply",
    right: "deploy",
    Body: withEditor("ApplyPage"),
    menu: ["Apply", "M12 15V4M7 9l5-5 5 5M4 16v4h16v-4"],
  },
  {
    path: "sources",
    right: "view",
    Body: later("SourcesPage"),
    menu: ["Sources", "M6 3v12M6 15a3 3 0 1 0 .01 0M18 3a3 3 0 1 0 .01 0M18 9c0 6-4 9-9 9"],
  },
  {
    path: "volumes",
    right: "view",
    Body: later("VolumesPage"),
    menu: ["Volumes", "M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0"],
  },
  { path: "routes", right: "view", Body: later("RoutesPage"), menu: ["Routes", "M3 12h6l5-6h7l-3-3M9 12l5 6h7l-3 3"] },
  {
    path: "secrets",
    right: "secrets",
    Body: later("SecretsPage"),
    menu: ["Secrets", "M5 11h14v10H5zM8 11V7c0-5 8-5 8 0v4"],
  },
  {
    path: "access",
    right: "view",
    Body: later("AccessPage"),
    menu: ["Access", "M12 3a4 4 0 1 0 .01 0M4 21c0-8 16-8 16 0"],
  },
  {
    path: "cluster",
    right: "own",
    isOfCluster: true,
    Body: later("ClusterPage"),
    menu: ["Cluster", "M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9"],
  },
  {
    path: "channels",
    right: "own",
    isOfCluster: true,
    Body: later("ChannelsPage"),
    under: ["cluster", "Alert channels"],
  },
  { path: "policies", right: "view", Body: later("PoliciesPage"), under: ["access", "Permits and quotas"] },
  { path: "audit", right: "own", Body: later("AuditPage"), under: ["access", "Audit trail"] },
  { path: "images", right: "view", Body: later("ImagesPage"), under: ["sources", "New images"] },
  { path: "templates", right: "deploy", Body: withEditor("TemplatesPage"), under: ["apply", "Templates"] },
  { path: "edit", right: "deploy", Body: withEditor("EditPage"), under: [""] },
  { path: "stacks", right: "view", Body: later("StackPage"), under: [""] },
  { path: "services", right: "view", Body: later("ServicePage"), under: [""] },
  { path: "replicas", right: "view", Body: later("ReplicaPage"), under: [""] },
  { path: "machine", right: "view", Body: later("MachinePage"), under: ["machines"] },
  { path: "runs", right: "view", Body: later("RunPage"), under: ["sources"] },
  { path: "shell", right: "shell", Body: later("ShellPage"), under: [""] },
];

export function maySee({ right, isOfCluster }: Screen): boolean {
  return isOfCluster ? may(right) : mayAnywhere(right);
}
