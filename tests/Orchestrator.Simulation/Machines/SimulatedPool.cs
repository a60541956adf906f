using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Standbys;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Simulation.Machines;

/// <summary>The volumes with a standby on the disk of a machine.</summary>
internal sealed class SimulatedPool
{
    /// <summary>The arrival of each writable volume.</summary>
    public SortedDictionary<string, string> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>The name of each snapshot is the true time at which it was made.</summary>
    public SortedDictionary<string, GoodCopy> Copies { get; } = new(StringComparer.Ordinal);

    public SortedSet<string> Known { get; } = new(StringComparer.Ordinal);

    /// <summary>The cluster's time after which this standby has extended no lease. 0: it never has.</summary>
    public long GrantedMs { get; set; }

    public static IEnumerable<string> VolumesOf(Assignment replica) =>
        replica.Spec.Container.Mounts.Where(m => m.Standby is not null).Select(m => VolumeNames.Of(replica.Stack, m)!);

    public void Provide(Assignment replica)
    {
        foreach (var volume in VolumesOf(replica))
            if (!replica.FoundVolumes.TryGetValue(volume, out var arrival))
                Files.TryAdd(volume, "");
            else if (!TrySettle(volume, arrival))
                throw new ContainerException($"the data of volume {volume} is missing");
    }

    public bool TrySettle(string volume, string arrival)
    {
        Known.Add(volume);
        if (Files.TryGetValue(volume, out var present) && (arrival.Length == 0 || present == arrival))
            return true;
        if (Copies.GetValueOrDefault(volume) is not { IsPromoted: false } copy
            || !arrival.StartsWith($"standby-{copy.Epoch}-", StringComparison.Ordinal))
            return false;
        (Files[volume], Copies[volume]) = (arrival, copy with { IsPromoted = true });
        return true;
    }
}
