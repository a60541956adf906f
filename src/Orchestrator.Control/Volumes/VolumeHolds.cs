using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Keeps replicas away from several volumes that must change in a single step.</summary>
internal sealed class VolumeHolds(VolumeProposals changes, ReplicatedStore store) : IAsyncDisposable
{
    private readonly List<VolumeHold> _holds = [];

    public async Task TakeAsync(
        IEnumerable<string> volumes, Node node, string reason, bool stop, CancellationToken cancellation)
    {
        foreach (var volume in volumes)
            _holds.Add(await VolumeHold.TakeAsync(changes, store, volume, node, reason, stop, cancellation));
    }

    /// <summary>Holds those of the volumes that are on a shared device for this node.</summary>
    public async Task KeepOnAsync(IEnumerable<string> volumes, Node node, string reason)
    {
        foreach (var volume in volumes.Where(name => SharedData.IsExclusive(store.State, name)))
            _holds.Add(await VolumeHold.KeepOnAsync(changes, volume, node, reason));
    }

    /// <summary>Ends the present holds, and keeps all replicas away from volumes that nothing uses.</summary>
    public async Task ReplaceAsync(
        IEnumerable<string> volumes, Node node, string reason, CancellationToken cancellation)
    {
        await DisposeAsync();
        await TakeAsync(volumes, node, reason, stop: false, cancellation);
    }

    /// <summary>Stops all users at once, because the first ones would otherwise wait for the last.</summary>
    public Task TakeAllAsync(IEnumerable<HeldCopy> copies, bool stop, CancellationToken cancellation) =>
        Task.WhenAll(copies.Select(async copy =>
        {
            var hold = await VolumeHold.TakeAsync(
                changes, store, copy.Volume, copy.Node, copy.Reason, stop, cancellation);
            lock (_holds)
                _holds.Add(hold);
        }));

    /// <summary>Proposes operations that end all holds.</summary>
    public async Task EndAsync(IReadOnlyList<Operation> operations)
    {
        // Only a release ends the hold of shared files, because they have no record that an operation could replace.
        var releases = from shared in store.State.Cluster!.SharedHolds
                       where _holds.Exists(hold => hold.Volume == shared.Name)
                       select new Operation { ReleaseVolume = new ReleaseVolume { Name = shared.Name } };
        await changes.ProposeAsync([.. operations, .. releases]);
        _holds.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var hold in _holds)
            await hold.DisposeAsync();
    }
}
