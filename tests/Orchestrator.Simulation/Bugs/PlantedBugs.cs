using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Invariants;
using Orchestrator.Simulation.Machines;

namespace Orchestrator.Simulation.Bugs;

/// <summary>Lists the bugs that the simulator must find. To add a bug, write a class that overrides one of the
/// <see cref="Rules"/>, and add a line here.</summary>
internal static class PlantedBugs
{
    public static IReadOnlyList<PlantedBug> All { get; } =
    [
        Plant<SchedulerIgnoresMemory, Placements>("the scheduler ignores memory", 106),
        Plant<SchedulerIgnoresDrain, Placements>("the scheduler ignores drain", 7),
        Plant<BudgetsIgnored, Disruptions>("budgets are ignored", 17),
        Plant<NearPrioritiesPreempted, Disruptions>("hardly lower priorities are preempted", 612),
        Plant<LostReplicasStay, Services>("replicas of lost nodes are not replaced", 447),
        Plant<SilenceIsLoss, NeedlessLosses>("a silent node is down at once", 1),
        Plant<LostJobsRepeated, SingleAttempts>("a job with one attempt is repeated", 225),
        Plant<SlotFilledTwice, Slots>("a slot is filled twice", 201),
        Plant<BackOffNeverReset, BackOff>("back-off is never reset", 108),
        Plant<ReplicaPlacedAgain, ReplicasAdvance>("a placed replica is placed again", 7),
        Plant<LateReportsAccepted, ReplicasAdvance>("late reports are accepted", 102),
        Plant<AcknowledgedChangeDropped, Specs>("an acknowledged change is dropped", 102),
        Plant<RequestAppliedTwice, Specs>("a repeated request is applied twice", 1),
        Plant<OldTermAccepted, Terms>("changes of an old term are accepted", 35),
        Plant<ServersDiffer, Determinism>("servers apply differently", 102),
        Plant<RemovalForgotten, LeftBehind>("an assignment difference forgets removals", 3),
        Plant<ShutdownForgotten, Services>("an assignment difference forgets shutdowns", 1),
        Plant<EndpointsIncludeUnhealthy, Endpoints>("endpoints include the unhealthy", 201),
        Plant<EndpointsIncludeUnready, Endpoints>("endpoints include those that are not ready", 166),
        Plant<StoppedWhileAsked, Endpoints>("replicas stop while requests still come", 210),
        Plant<NewLeaderExpectsNobody, NodeStatuses>("a new leader expects nobody", 332),
        Plant<LostByMachineUnnoticed, Services>("what a wiped machine lost is not noticed", 132),
        Plant<RegistrationTellsNothing, Endpoints>("a registering agent tells nothing", 397),
        Plant<EndedStartedAgain, StableSlots>("what has ended is started again", 53),
        Plant<HealthTakenBack, ReplicasAdvance>("a late report takes the health back", 210),
        Plant<ShutdownTakenBack, ReplicasAdvance>("what is to be shut is wanted again", 3),
        Plant<VolumesForgotten, Volumes>("where volumes are is forgotten", 210),
        Plant<TrafficTooSoon, Traffic>("a new version gets the traffic too soon", 312),
        Plant<GivenUpEarly, StableSlots>("a silent node's stable replicas are given up too early", 402),
        Plant<ImageNotAwaited, ImagesFirst>("an update does not wait for the image", 113),
        Plant<ReplacedRunGoesOn, JobRuns>("a run begins beside the one that it replaces", 113),
        Plant<SuccessorDoesNotWait, SoleUses>("a replica uses a volume together with the one before it", 157),
        Plant<EndWakesNobody, Endpoints>("the end of a container wakes nobody", 157),
        Plant<StoppedBeforeDrained, SimulatedMachine>("a replica is stopped before it is drained", 1),
        Plant<NeverFenced, SimulatedMachine>("a cut-off node does not stop its stable replicas", 14),
        Plant<EndedToldAsRunning, Services>("what has ended is told as running", 102),
        Plant<AskedCountsAsCopied, RegistryImages>("a node that shall fetch an image counts as having it", 101),
        Plant<DrainedImagesDropped, RegistryImages>("a drained node deletes images that no other node has yet", 4),
        Plant<OldReportSent, Services>("an old report overwrites a newer one", 3),
        Plant<EffectsNotSent, Outages>("a lost machine hides later outages", 64),
        Plant<OldCopyPromoted, StandbyVolumes>("a copy that is too old is promoted", StandbyStory.FirstSeed + 179),
        Plant<LeaseNotAwaited, StandbyVolumes>("a standby is promoted during the lease", StandbyStory.FirstSeed + 112),
        Plant<RecallNotAwaited, StandbyVolumes>("the recall is not awaited", LeaseStory.FirstSeed + 104),
        Plant<NeverExtended, ExtendedLeases>("the standby does not extend", LeaseStory.FirstSeed + 7),
        Plant<ExtensionNotCounted, StandbyVolumes>("the extension is left out of the loss", LeaseStory.FirstSeed + 249),
        Plant<OwnerNotCompared, KeptData>("an owner is not compared with its standby", DataStory.FirstSeed + 132),
        Plant<StopNotAnnounced, KeptData>("a planned stop is ignored", DataStory.FirstSeed + 229),
        Plant<VolumesNotAdopted, KeptData>("a restored cluster ignores newer volumes", DataStory.FirstSeed + 385),
        Plant<NeededFilesRemoved, KeptData>("a prune deletes the last copy", DataStory.FirstSeed + 419),
        Plant<UnnamedVolumesTieNothing, KeptData>("an anonymous volume is left", DataStory.FirstSeedWithMoves + 1),
        Plant<LastChangesNotSent, KeptData>("a move leaves out the last changes", DataStory.FirstSeedWithMoves + 100),
        Plant<ChoiceIgnored, WaitingServices>("the named command does not work", DataStory.FirstSeed + 339),
        Plant<SleepNotConfirmed, SleepingServices>("a drowsy service stops at once", SleepStory.FirstSeed + 109),
        Plant<WaitingRequestsIgnored, SleepingServices>("a request wakes nothing", SleepStory.FirstSeed + 1),
        Plant<MonitorNotAwaited, TrueVerdicts>(
            "a version is up before its monitor has passed", ChangeStory.FirstSeed + 1),
        Plant<ApplyRestartsAll, PlannedReplacements>("an apply replaces unchanged services", ChangeStory.FirstSeed + 1),
        Plant<NewestPortForAll, ReadyEntries>("old replicas get the new port", ReleaseStory.FirstSeed + 1),
        Plant<PortsNotAwaited, ReadyEntries>("a replica gets traffic before it listens", ReleaseStory.FirstSeed + 1),
        Plant<FailedApplyChosen, WaysBack>("a stack returns to a failed apply", ReleaseStory.FirstSeed + 1),
        Plant<EarlierJobRun, WaysBack>("a source runs the earlier job", ReleaseStory.FirstSeed + 104),
        Plant<DatabaseDowngraded, WaysBack>("a source downgrades a database", ReleaseStory.FirstSeed + 5),
        Plant<WatchCutShort, TrueVerdicts>("an update is watched for one second", ReleaseStory.FirstSeed + 5),
        Plant<RestIsOutage, TrueVerdicts>("a service that rests has an outage", ReleaseStory.FirstSeed + 1),
        Plant<RoomNotKept, KeptPlaces>("a database loses its room", NodeStory.FirstSeed + 9),
        Plant<OlderFilesUsed, KeptPlaces>("a slot returns to older files", NodeStory.FirstSeed + 117),
        Plant<ShutdownIsPowerLoss, OrderlyShutdowns>("a shutdown is a loss of power", NodeStory.FirstSeed + 5),
        Plant<ConditionIgnored, FitNodes>("a node that cannot work gets replicas", NodeStory.FirstSeed + 207),
        Plant<LastNodeEmptied, FitNodes>("the last node is emptied", NodeStory.FirstSeed + 103),
        Plant<RestartNeedsServer, LonePrograms>("a crashed program waits for a server", NodeStory.FirstSeed + 1),
        Plant<ImageVolumesOverlooked, HarmlessMoves>(
            "a move overlooks the volume of an image", MoveStory.FirstSeed + 5),
        Plant<ParallelismIgnored, Parallelism>("an update replaces all slots at once", ReleaseStory.FirstSeed + 112),
        Plant<OneCanaryMore, Canaries>("a version gets one canary too many", 796),
        Plant<FailedUpdateGoesOn, UnreachedSlots>("a failed update goes on", ReleaseStory.FirstSeed + 5),
        Plant<BackOffNotAwaited, BackOff>("back-off does not grow", 8),
        Plant<RoomOverrated, TrueForecasts>("a forecast overrates the room of nodes", LossStory.FirstSeed),
        Plant<ServerWithoutLease, StandbyVolumes>("a cut-off node serves for ever", SharedStory.FirstSeed + 2),
        Plant<FirstGpuForAll, OwnGpus>("a GPU is reserved twice", SizeStory.FirstSeed),
        Plant<ReliefForgotten, FiniteReliefs>("a relieved node gets replicas back", SizeStory.FirstSeed + 10),
    ];

    public static PlantedBug Named(string name) => All.Single(bug => bug.Name == name);

    private static PlantedBug Plant<TRules, TFinder>(string name, ulong seed) where TRules : Rules, new() =>
        new(name, () => new TRules { OnlyInvariant = typeof(TFinder) }, typeof(TFinder).Name, seed);
}
