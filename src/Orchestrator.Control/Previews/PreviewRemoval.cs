using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Volumes;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Previews;

/// <summary>Deletes the volumes and images of removed previews on the nodes. Files go before their record, so the next
/// leader finds all that this one has left.</summary>
internal sealed class PreviewRemoval(LeaderWork work, NodeRelay relay)
{
    private const string RemoveImage = "/orchestrator.v1.LocalImages/Remove";
    private const long RetryMs = 3000, SearchMs = 60_000, ImagePatienceMs = 60_000;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500), s_longest = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<(string Node, string Name), (long FirstMs, long LastMs)> _failures = [];

    private long NowMs => work.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task RunAsync(CancellationToken stop)
    {
        for (var searchedMs = NowMs; ;)
        {
            await Tick.NextAsync(s_pause, work.Clock, stop);
            // An apply that has failed after its builds leaves images without any record.
            if (work.Store.State.Cluster?.EndedPreviews.Count is not > 0 && Math.Abs(NowMs - searchedMs) < SearchMs)
                continue;
            searchedMs = NowMs;
            await ClearAsync(work.Store.State, stop);
        }
    }

    private async Task ClearAsync(ClusterState state, CancellationToken stop)
    {
        var leftovers = new PreviewLeftovers(state);
        foreach (var volume in leftovers.Volumes)
            foreach (var copy in volume.Copies.Where(copy => !state.Nodes.ContainsKey(copy.NodeId)))
                await ForgetAsync(volume, copy.NodeId, stop);
        var reports = work.Sessions.Images.Nodes.ToDictionary();
        var ready = state.Nodes.Values.Where(n => n.Status == NodeStatus.NodeReady && reports.ContainsKey(n.Id))
            .Select(node => (Node: node, Volumes: leftovers.VolumesOn(node.Id).ToList(),
                Images: leftovers.ImagesOf(reports[node.Id].Images, NowMs).ToList())).ToList();
        await Task.WhenAll(ready.Select(on => ClearAsync(on.Node, on.Volumes, on.Images, stop)));
        if (ready.TrueForAll(on => on.Volumes.Count + on.Images.Count == 0))
            _failures.Clear();
        if (ready.Count < state.Nodes.Count)
            return;
        var open = ready.SelectMany(on => on.Images.Where(image => !IsGivenUp(on.Node, image.Name)))
            .Select(image => image.Stack).ToHashSet();
        List<Operation> done =
        [
            .. from ended in state.Cluster?.EndedPreviews ?? []
               where !open.Contains(ended.Stack) && leftovers.IsCleared(ended.Stack)
               let forget = new ForgetPreview { Stack = ended.Stack, EndedMs = ended.EndedMs }
               select new Operation { ForgetPreview = forget },
        ];
        if (done.Count > 0)
            await work.Proposals.ProposeAsync(done, stop);
    }

    private async Task ClearAsync(
        Node node, List<Volume> volumes, List<(string Stack, string Name)> images, CancellationToken stop)
    {
        foreach (var volume in volumes)
            if (await TryAsync(node, volume.Name, limit => DeleteAsync(node, volume, limit), stop))
                await ForgetAsync(volume, node.Id, stop);
        foreach (var (_, name) in images)
            await TryAsync(node, name, limit => relay.AskAsync<RemoveImageResponse>(
                node, RemoveImage, NodeRelay.Only(new RemoveImageRequest { Name = name }), limit), stop);
    }

    private async Task DeleteAsync(Node node, Volume volume, CancellationToken stop)
    {
        if (volume.On(node.Id)!.Identity is { } identity)
            await ReplacedCatalog.RemoveAllAsync(work.Store.State, work, volume.Name, identity);
        var call = new VolumeCall { Name = volume.Name, Verb = VolumeVerb.VolumeRemove };
        await new VolumeStreams(work.Streams).AskAsync(node, call, stop);
    }

    private Task<ChangeResult> ForgetAsync(Volume volume, string nodeId, CancellationToken stop) =>
        work.Proposals.ProposeAsync(
            [new Operation { ForgetVolume = new ForgetVolume { Name = volume.Name, NodeId = nodeId } }], stop);

    // A container that somebody runs by hand on the node may need the image, which then has to stay.
    private bool IsGivenUp(Node node, string image) =>
        _failures.TryGetValue((node.Id, image), out var failed) && failed.LastMs - failed.FirstMs >= ImagePatienceMs;

    private async Task<bool> TryAsync(
        Node node, string name, Func<CancellationToken, Task> remove, CancellationToken stop)
    {
        var hasFailed = _failures.TryGetValue((node.Id, name), out var failed);
        if (hasFailed && Math.Abs(NowMs - failed.LastMs) < RetryMs)
            return false;
        using var limit = new TimeLimit(s_longest, work.Settings.Time, stop);
        try
        {
            await limit.RunAsync("the removal", remove);
            _failures.TryRemove((node.Id, name), out _);
            return true;
        }
        catch (Exception e) when (e is RpcException or IOException or OperationCanceledException
            && !stop.IsCancellationRequested)
        {
            if (!hasFailed)
                work.Logger.LogInformation(
                    "{Name} of a preview is not removed from {Node} yet: {Reason}", name, node.Hostname,
                    (e as RpcException)?.Status.Detail ?? e.Message);
            _failures[(node.Id, name)] = (hasFailed ? failed.FirstMs : NowMs, NowMs);
            return false;
        }
    }
}
