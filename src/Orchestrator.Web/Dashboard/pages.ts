// The pages that are loaded after the first one. One file for all of them needs the fewest requests.
export { LogsPage } from "./history/LogsPage";
export { TimelinePage } from "./history/TimelinePage";
export { MachinePage } from "./machines/MachinePage";
export { MachinesPage } from "./machines/MachinesPage";
export { StackPage } from "./StackPage";
export { ReplicaPage } from "./services/ReplicaPage";
export { ServicePage } from "./services/ServicePage";
export { ShellPage } from "./services/ShellPage";
export { RunPage } from "./sources/RunPage";
export { SourcesPage } from "./sources/SourcesPage";
export { RoutesPage } from "./stacks/RoutesPage";
export { VolumesPage } from "./stacks/VolumesPage";
export { AccessPage } from "./users/AccessPage";
