using System.Collections.Concurrent;
using Orchestrator.Engine.Nfs;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Nfs;

/// <summary>Mounts the shared volumes of replicas. A process that writes to a lost server may outlive a kill, so
/// this also frees the replicas that must end.</summary>
internal sealed class ReplicaMounts(string directory, NfsLinks links, TimeProvider time)
{
    // A copy pauses a server for a shorter time, and must abort nothing.
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(200), UnmountTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WatchStep = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, Task> _watches = [];

    /// <summary>Returns a replica's present assignment and whether it should run, or null if it is gone.</summary>
    public Func<string, (Assignment Replica, bool GoesOn)?> Find { private get; set; } = _ => null;

    public string PathOf(string replicaId, string volume) => Path.Combine(directory, replicaId, volume);

    /// <summary>Waits for the servers of the replica's volumes, and mounts them.</summary>
    public async Task MountAsync(Assignment replica, Action<string> report, CancellationToken cancellation)
    {
        foreach (var client in replica.SharedVolumes)
        {
            var netns = await links.JoinAsync(replica.ReplicaId, client.IsEncrypted, cancellation);
            var mount = MountOf(replica, client, netns);
            for (var tries = 1; !await mount.IsAnsweredAsync(cancellation); tries++)
            {
                if (tries == 5)
                    report($"waits until {client.Hostname} serves volume {client.Volume}; see `orc doctor`");
                await Task.Delay(Step, time, cancellation);
            }
            if (!mount.IsMounted)
                await MountAsync(mount, replica.ReplicaId, cancellation);
        }
        Watch(replica);
    }

    /// <summary>Watches the mounts of a replica for as long as it has any.</summary>
    public void Watch(Assignment replica)
    {
        if (replica.SharedVolumes.Count > 0)
            _watches.GetOrAdd(replica.ReplicaId, id => Task.Run(() => WatchAsync(id)));
    }

    /// <summary>Call this before the end of the replica is reported, because its servers then shut it out.</summary>
    public async Task UnmountAsync(string replicaId)
    {
        var own = Path.Combine(directory, replicaId);
        var targets = Directory.Exists(own) ? Directory.GetFileSystemEntries(own) : [];
        await Task.WhenAny(Task.WhenAll(targets.Select(NfsMount.UnmountAsync)), Task.Delay(UnmountTimeout, time));
    }

    public async Task RemoveAsync(string replicaId)
    {
        if (links.FindNetns(NfsLinks.IdOf(replicaId)) is null)
            return;
        await UnmountAsync(replicaId);
        // A recursive deletion could reach the files of a mount that has just been completed.
        if (Path.Combine(directory, replicaId) is var own && Directory.Exists(own))
            foreach (var empty in Directory.GetFileSystemEntries(own).Append(own))
                Directory.Delete(empty);
        await links.LeaveAsync(NfsLinks.IdOf(replicaId));
    }

    private NfsMount MountOf(Assignment replica, VolumeClient client, string netns) =>
        new NfsMount(PathOf(replica.ReplicaId, client.Volume), netns, NfsLinks.EndpointOf(client));

    // The call cannot be cancelled, so a mount that nobody wants any more is undone when it is complete.
    private static async Task MountAsync(NfsMount mount, string replicaId, CancellationToken cancellation)
    {
        var mounting = mount.MountAsync(replicaId);
        try
        {
            await mounting.WaitAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            mounting.ContinueWith(_ => NfsMount.UnmountAsync(mount.Target), TaskScheduler.Default).Detach();
            throw;
        }
    }

    private async Task WatchAsync(string replicaId)
    {
        var answered = time.GetTimestamp();
        while (Find(replicaId) is var (replica, goesOn) && links.FindNetns(NfsLinks.IdOf(replicaId)) is { } netns)
        {
            var mounts = replica.SharedVolumes.Select(client => MountOf(replica, client, netns)).ToList();
            if (goesOn || replica.GivenUp || await AreAnsweredAsync(mounts))
                answered = time.GetTimestamp();
            var aborts = replica.GivenUp || time.GetElapsedTime(answered) > SilenceTimeout;
            if (aborts)
                mounts.ForEach(mount => mount.AbortCalls());
            await Tick.NextAsync(aborts ? Step : WatchStep, time, CancellationToken.None);
        }
        _watches.TryRemove(replicaId, out _);
    }

    private static async Task<bool> AreAnsweredAsync(List<NfsMount> mounts) =>
        !(await Task.WhenAll(mounts.Select(mount => mount.IsAnsweredAsync(CancellationToken.None)))).Contains(false);
}
