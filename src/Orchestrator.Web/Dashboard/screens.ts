import type { ComponentChildren } from "preact";
import type { Right } from "./api/session";
import { LogsPage } from "./history/LogsPage";
import { TimelinePage } from "./history/TimelinePage";
import { MachinePage } from "./machines/MachinePage";
import { MachinesPage } from "./machines/MachinesPage";
import { OverviewPage } from "./OverviewPage";
import { ReplicaPage } from "./services/ReplicaPage";
import { ServicePage } from "./services/ServicePage";
import { ShellPage } from "./services/ShellPage";
import { RunPage } from "./sources/RunPage";
import { SourcesPage } from "./sources/SourcesPage";
import { ApplyPage } from "./stacks/ApplyPage";
import { RoutesPage } from "./stacks/RoutesPage";
import { VolumesPage } from "./stacks/VolumesPage";
import { AccessPage } from "./users/AccessPage";

interface Screen {
  path: string;
  right: Right;
  Body: (props: { id: string }) => ComponentChildren;
  /** The entry in the navigation, with the path of its icon. */
  menu?: [label: string, icon: string];
}

export const screens: Screen[] = [
  {
    path: "",
    right: "view",
    Body: OverviewPage,
    menu: ["Overview", "M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z"],
  },
  { path: "timeline", right: "view", Body: TimelinePage, menu: ["Timeline", "M12 3a9 9 0 1 0 .01 0M12 7v5l3 3"] },
  { path: "logs", right: "logs", Body: LogsPage, menu: ["Logs", "M4 6h16M4 12h10M4 18h14"] },
  {
    path: "machines",
    right: "view",
    Body: MachinesPage,
    menu: ["Machines", "M3 4h18v6H3zM3 14h18v6H3zM7 7h.1M7 17h.1"],
  },
  { path: "apply", right: "deploy", Body: ApplyPage, menu: ["Apply", "M12 15V4M7 9l5-5 5 5M4 16v4h16v-4"] },
  {
    path: "sources",
    right: "view",
    Body: SourcesPage,
    menu: ["Sources", "M6 3v12M6 15a3 3 0 1 0 .01 0M18 3a3 3 0 1 0 .01 0M18 9c0 6-4 9-9 9"],
  },
  {
    path: "volumes",
    right: "view",
    Body: VolumesPage,
    menu: ["Volumes", "M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0"],
  },
  { path: "routes", right: "view", Body: RoutesPage, menu: ["Routes", "M3 12h6l5-6h7l-3-3M9 12l5 6h7l-3 3"] },
  { path: "access", right: "view", Body: AccessPage, menu: ["Access", "M12 3a4 4 0 1 0 .01 0M4 21c0-8 16-8 16 0"] },
  { path: "services", right: "view", Body: ServicePage },
  { path: "replicas", right: "view", Body: ReplicaPage },
  { path: "machine", right: "view", Body: MachinePage },
  { path: "runs", right: "view", Body: RunPage },
  { path: "shell", right: "shell", Body: ShellPage },
];
