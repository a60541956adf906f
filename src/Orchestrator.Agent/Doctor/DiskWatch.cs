using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Agent.Doctor;

/// <summary>Watches the free space of the file systems to which this node's containers write. These are that of the
/// agent's data directory, those of volumes, and those of bind mounts.</summary>
internal sealed class DiskWatch(string dataDirectory, VolumeStore volumes, ReplicaTable replicas)
{
    private const int TroublesMost = 12;
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(5);

    private readonly DiskLook _look = new();

    /// <summary>Messages about file systems that are full or do not answer.</summary>
    public IReadOnlyList<string> Troubles { get; private set; } = [];

    /// <summary>The replicas that write to a full file system, or to one that does not answer.</summary>
    public IReadOnlyList<ReplicaTrouble> Replicas { get; private set; } = [];

    /// <summary>All watched file systems, except the one with the agent's data directory.</summary>
    public IReadOnlyList<DiskFacts> Disks { get; private set; } = [];

    /// <summary>True if a file system to which previews write has little room left.</summary>
    public bool IsLow { get; private set; }

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await LookAsync();
            await Tick.NextAsync(s_period, cancellationToken);
        }
    }

    private async Task LookAsync()
    {
        var uses = replicas.All.Where(r => r.Container?.State == ContainerState.Running)
            .SelectMany(r => r.Assignment.Spec.Container.Mounts.Where(m => !m.ReadOnly && !m.SharedVolume)
                .Select(m => (r.Id, Place: PlaceOf(r.Assignment.Stack, m))))
            .Where(u => u.Place.Path.Length > 0).ToList();
        var shared = await _look.AskAsync([dataDirectory, Path.Combine(dataDirectory, "volumes")]);
        IsLow = shared.Values.Any(found => PreviewRoom.IsLow(found.Disk));
        var own = shared.GetValueOrDefault(dataDirectory);
        var ofVolumes = await _look.VolumesAsync(dataDirectory);
        var answers = await _look.AskAsync([.. uses.Select(u => u.Place.Path).Distinct()]);
        var elsewhere = answers.Values.Where(a => a.Device != own?.Device && ofVolumes.All(v => v.Path != a.Disk.Path)).DistinctBy(a => a.Disk.Silent ? a.Disk.Path : $"{a.Device}");
        Disks = [.. ofVolumes, .. elsewhere.Select(a => a.Disk)];
        Troubles = [.. new[] { own?.Disk }.OfType<DiskFacts>().Concat(Disks).Select(FullDisks.Problem).OfType<string>().Take(TroublesMost)];
        Replicas =
        [
            .. from use in uses
               where answers.ContainsKey(use.Place.Path)
               let problem = FullDisks.Problem(use.Place.Name, answers[use.Place.Path].Disk)
               where problem is not null
               group problem by use.Id into ofReplica
               select new ReplicaTrouble { ReplicaId = ofReplica.Key, Message = ofReplica.First() },
        ];
    }

    // Returns a name for messages and the path of the file system to watch. The path is empty for mounts that are in
    // memory, or on the agent's own disk, which is always watched.
    private (string Name, string Path) PlaceOf(string stack, MountSpec mount) =>
        VolumeNames.Of(stack, mount) is { } volume ? ($"volume {volume}", volumes.PathOf(volume)) : mount.Type == MountType.Bind ? (mount.Source, mount.Source) : ("", "");
}
