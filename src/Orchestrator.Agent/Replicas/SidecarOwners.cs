using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Local;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Replicas;

/// <summary>Finds the replicas that a sidecar joins on this node, and gives it their namespaces and volumes.</summary>
internal sealed class SidecarOwners(ContainerEngine engine, SharedMemory memory, TimeProvider time)
{
    // The container keeps the ids of its owners, so that a restarted agent knows them.
    private const string Label = "io.orchestrator.owners";

    // The assignments of a sidecar and of its owner can arrive one after the other.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2), s_pause = TimeSpan.FromMilliseconds(50);

    public SharedMemory Memory => memory;

    /// <summary>Returns the replicas of this node.</summary>
    public Func<IReadOnlyList<ReplicaRunner>> Replicas { get; set; } = () => [];

    /// <summary>Waits until all owners of the replica run, and returns them by service.</summary>
    /// <exception cref="OwnerGoneException">The node has no replica of an owner.</exception>
    public async Task<Dictionary<string, ReplicaRunner>> AwaitAsync(
        Assignment replica, Action<string> report, CancellationToken cancellation)
    {
        var owners = new Dictionary<string, ReplicaRunner>(StringComparer.Ordinal);
        foreach (var name in SidecarLinks.OwnersOf(replica.Spec))
            owners[name] = await AwaitAsync(replica, name, report, cancellation);
        return owners;
    }

    /// <summary>Returns a task that completes when an owner of the container ends, or null if it has none.</summary>
    public Task? FindEndOfOwner(string replicaId) => OwnersOf(replicaId) is [_, ..] ids
        ? Task.WhenAny(ids.Select(id => engine.Find(id)?.Ended ?? Task.CompletedTask)) : null;

    /// <summary>Returns the replica that has made the network which a replica uses.</summary>
    public ReplicaRunner? FindNetworkOwner(Assignment replica, IReadOnlyDictionary<string, ReplicaRunner> owners)
    {
        var owner = Find(owners, replica.Spec.NetworkMode);
        while (owner is not null && SidecarLinks.OwnerIn(owner.Assignment.Spec.NetworkMode) is { } next)
            owner = Replicas().FirstOrDefault(r => r.Assignment.Service == next && OwnersOf(owner.Id).Contains(r.Id))
                ?? throw Gone(next);
        return owner;
    }

    /// <summary>Gives an isolated replica its ids. A sidecar gets those of the replicas whose namespaces it joins.
    /// </summary>
    public void ProvideIds(Assignment replica, IReadOnlyDictionary<string, ReplicaRunner> owners)
    {
        var spec = replica.Spec.Container;
        string[] modes = [replica.Spec.NetworkMode, spec.PidMode, spec.IpcMode];
        var joined = modes.Select(mode => Find(owners, mode)).OfType<ReplicaRunner>().ToList();
        // During a change of the level, the sidecar must wait for the owner's next replica.
        if (joined.Find(owner => owner.Assignment.Spec.Container.Isolation != spec.Isolation) is { } other)
            throw new OwnerGoneException($"{other.Assignment.Service} runs with another isolation on this node");
        engine.Users.Provide(replica.ReplicaId, spec.Isolation.ForEngine(), joined.ConvertAll(owner => owner.Id));
    }

    /// <summary>Adds everything but the network to the options of a container.</summary>
    public ContainerOptions Join(
        Assignment replica, IReadOnlyDictionary<string, ReplicaRunner> owners, ContainerOptions options)
    {
        var spec = replica.Spec.Container;
        if (spec.IpcMode == SidecarLinks.Shareable)
            options = options with { SharedMemory = memory.Create(replica.ReplicaId, spec.ShmSizeBytes) };
        if (spec.User.Length == 0 && spec.Labels.ContainsKey(DebugSpecs.ReplicaLabel)
            && Find(owners, spec.PidMode) is { } debugged)
            options = options with { User = UserOf(debugged) };
        return owners.Count == 0 ? options : options with
        {
            Labels = new Dictionary<string, string>(options.Labels)
            {
                [Label] = string.Join(' ', owners.Values.Select(owner => owner.Id)),
            },
            PidsOf = PidOf(Find(owners, spec.PidMode)),
            IpcOf = PidOf(Find(owners, spec.IpcMode)),
            SharedMemory = Find(owners, spec.IpcMode) is { } ipc ? memory.PathOf(ipc.Id) : options.SharedMemory,
            Mounts = WithVolumesFrom(spec, owners, options.Mounts),
        };
    }

    // A mount that the sidecar's file names wins, but a volume of its image does not.
    private static List<ContainerMount> WithVolumesFrom(
        ContainerSpec spec, IReadOnlyDictionary<string, ReplicaRunner> owners, IEnumerable<ContainerMount> mounts)
    {
        var taken = from text in spec.VolumesFrom
                    let owner = owners[text.Split(':')[0]].Assignment
                    from target in owner.Spec.Container.UnnamedVolumes
                    let name = ContainerSetup.UnnamedVolume(owner, target)
                    where name is not null && spec.Mounts.All(own => own.Target != target)
                    select new VolumeMount(name, target, text.EndsWith(":ro", StringComparison.Ordinal))
                    {
                        OfCluster = true,
                    };
        return [.. taken.Concat(mounts).DistinctBy(mount => mount.Target)];
    }

    private async Task<ReplicaRunner> AwaitAsync(
        Assignment sidecar, string service, Action<string> report, CancellationToken cancellation)
    {
        var chosen = sidecar.Spec.Container.Labels.GetValueOrDefault(DebugSpecs.ReplicaLabel);
        for (var (seen, isFirst) = (time.GetTimestamp(), true); ; isFirst = false)
        {
            var coming = Replicas().Where(r => IsComing(r, sidecar.Stack, service) && r.Id == (chosen ?? r.Id))
                .ToList();
            if (coming.Where(r => r.Observed.State == ReplicaState.Running).MaxBy(r => r.Observed.StartedMs) is { } up)
                return up;
            if (coming.Count > 0)
                seen = time.GetTimestamp();
            if (time.GetElapsedTime(seen) > s_patience)
                throw Gone(service);
            if (isFirst)
                report($"waits until {service} runs on this node");
            await Task.Delay(s_pause, time, cancellation);
        }
    }

    private static bool IsComing(ReplicaRunner runner, string stack, string service) =>
        runner is { IsForgotten: false, Assignment: { Desired: DesiredState.DesiredRunning } replica }
        && replica.Stack == stack && replica.Service == service && !ReplicaFacts.IsFinal(runner.Observed.State)
        && runner.Container?.State != ContainerState.Ended;

    private static ReplicaRunner? Find(IReadOnlyDictionary<string, ReplicaRunner> owners, string mode) =>
        SidecarLinks.OwnerIn(mode) is { } name ? owners[name] : null;

    private static int PidOf(ReplicaRunner? owner) => owner is null ? 0
        : owner.Container is { State: ContainerState.Running, Record.Process: { } process } ? process.Pid
        : throw Gone(owner.Assignment.Service);

    // A program may have changed its user since it began.
    private string UserOf(ReplicaRunner owner) =>
        FileSystem.Status($"/proc/{PidOf(owner)}") is { } process && engine.Find(owner.Id) is { Ids: var ids }
            ? $"{ids.ToInside(process.Uid)}:{ids.ToInside(process.Gid)}" : throw Gone(owner.Assignment.Service);

    private static OwnerGoneException Gone(string service) => new($"{service} does not run on this node");

    private string[] OwnersOf(string replicaId) =>
        engine.Find(replicaId)?.Record.Labels.GetValueOrDefault(Label)?.Split(' ') ?? [];
}
