// The pages that are loaded after the first one. One file for all of them needs the fewest requests.

export { ChannelsPage } from "./channels/ChannelsPage";
export { LogsPage } from "./history/LogsPage";
export { TimelinePage } from "./history/TimelinePage";
export { ClusterPage } from "./machines/ClusterPage";
export { MachinePage } from "./machines/MachinePage";
export { MachinesPage } from "./machines/MachinesPage";
export { StackPage } from "./StackPage";
export { SecretsPage } from "./secrets/SecretsPage";
export { ReplicaPage } from "./services/ReplicaPage";
export { ServicePage } from "./services/ServicePage";
export { ShellPage } from "./services/ShellPage";
export { ImagesPage } from "./sources/ImagesPage";
export { RunPage } from "./sources/RunPage";
export { SourcesPage } from "./sources/SourcesPage";
export { RoutesPage } from "./stacks/RoutesPage";
export { AccessPage } from "./users/AccessPage";
export { AuditPage } from "./users/AuditPage";
export { PoliciesPage } from "./users/PoliciesPage";
export { VolumesPage } from "./volumes/VolumesPage";
