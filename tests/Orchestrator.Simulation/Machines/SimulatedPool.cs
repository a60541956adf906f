using System.Collections.Immutable;
using Orchestrator.Engine;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Simulation.Machines;

/// <summary>The volumes on the disk of a machine. Those without a standby are here only in runs about data.</summary>
internal sealed class SimulatedPool
{
    private int _lastReplaced;

    public Dictionary<string, SimulatedFiles> Files { get; private init; } = [];

    /// <summary>The received files that have not become a volume yet, by arrival.</summary>
    public Dictionary<string, SimulatedFiles> Arrived { get; private init; } = [];

    public Dictionary<string, (string Volume, SimulatedFiles Files)> Replaced { get; private init; } = [];

    public Dictionary<string, SimulatedCopy> Copies { get; private init; } = [];

    /// <summary>The snapshots that the machine has made as an owner.</summary>
    public Dictionary<(string Volume, string Name), ImmutableList<DataRecord>> Snapshots { get; private init; } = [];

    public Dictionary<string, string> Positions { get; private init; } = [];

    /// <summary>The volumes that the machine has owned or followed with a standby.</summary>
    public SortedSet<string> Known { get; private init; } = new(StringComparer.Ordinal);

    public IEnumerable<StoredVolume> Stored => Files.Select(files => files.Value.Describe(files.Key));

    /// <summary>Returns the replica's volumes that have a standby.</summary>
    public static IEnumerable<string> VolumesOf(Assignment replica) =>
        replica.Spec.Container.Mounts.Where(StandbySpecs.FollowsStandby).Select(m => VolumeNames.Of(replica.Stack, m)!);

    public static IEnumerable<string> AllVolumesOf(Assignment replica) =>
        replica.Spec.Container.Mounts.Select(mount => VolumeNames.Of(replica.Stack, mount)).OfType<string>()
            .Concat(replica.Spec.Container.UnnamedVolumes
                .Select(path => VolumeNames.OfSlot(replica.Stack, replica.Service, replica.Slot, path)));

    /// <summary>Returns an image of the disk.</summary>
    public SimulatedPool Clone() => new SimulatedPool
    {
        Files = Files.ToDictionary(), Arrived = Arrived.ToDictionary(), Replaced = Replaced.ToDictionary(),
        Copies = Copies.ToDictionary(), Snapshots = Snapshots.ToDictionary(), Positions = Positions.ToDictionary(),
        Known = new SortedSet<string>(Known, StringComparer.Ordinal), _lastReplaced = _lastReplaced,
    };

    /// <summary>Returns the records from which the volume could continue without a recovery.</summary>
    public IEnumerable<DataRecord> Usable(string volume) =>
    [
        .. Files.GetValueOrDefault(volume)?.Records ?? [], .. Copies.GetValueOrDefault(volume)?.Records ?? [],
        .. Arrived.Values.SelectMany(files => files.Records),
    ];

    public IEnumerable<DataRecord> All(string volume) =>
        Usable(volume).Concat(Replaced.Values.SelectMany(replaced => replaced.Files.Records));

    /// <summary>Checks and names the files of a replica, as the agent does when it makes the container.</summary>
    public void Provide(Assignment replica, IEnumerable<string> volumes, string hostname)
    {
        foreach (var volume in volumes)
        {
            var recorded = replica.Identities.GetValueOrDefault(volume);
            if (!replica.FoundVolumes.TryGetValue(volume, out var arrival))
                Files.TryAdd(volume, new SimulatedFiles("", []));
            else if (!TrySettle(volume, arrival))
                throw new ContainerException($"the data of volume {volume} is missing; `orc volume restore {volume}`, "
                    + $"`orc volume rm --force {volume}` or `orc volume failover {volume}`");
            else if (!DataRules.Matches(recorded, arrival, Files[volume].Describe(volume)))
                throw new ContainerException(new DataObstacle(DataObstacleKind.Foreign, volume, hostname, [])
                {
                    CanFailOver = Known.Contains(volume),
                }.ToString());
            Files[volume] = Files[volume] with { Identity = recorded ?? Files[volume].Identity };
        }
    }

    public bool TrySettle(string volume, string arrival)
    {
        if (Files.TryGetValue(volume, out var present) && (arrival.Length == 0 || present.Arrival == arrival))
            return true;
        if ((Arrived.GetValueOrDefault(arrival) ?? Promote(volume, arrival)) is not { } arrived)
            return false;
        SetAside(volume);
        Arrived.Remove(arrival);
        Files[volume] = arrived;
        if (Copies.GetValueOrDefault(volume) is { } copy)
            Copies[volume] = new SimulatedCopy(copy.Good with { IsPromoted = true }, []);
        return true;
    }

    public void SetAside(string volume)
    {
        if (Files.Remove(volume, out var files))
            KeepReplaced(volume, files);
    }

    public void KeepReplaced(string volume, SimulatedFiles files) => Replaced[$"r{++_lastReplaced}"] = (volume, files);

    private SimulatedFiles? Promote(string volume, string arrival) =>
        Copies.GetValueOrDefault(volume) is { Good.IsPromoted: false } copy
        && arrival.StartsWith($"standby-{copy.Good.Epoch}-", StringComparison.Ordinal)
        && long.Parse(copy.Good.Snapshot) >= long.Parse(arrival.Split('-').ElementAtOrDefault(4) ?? "0")
            ? new SimulatedFiles(arrival, copy.Records)
            : null;
}
