using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Continues a volume with the files of the node that a user has chosen. No files are copied or deleted.
/// </summary>
internal sealed class VolumeChoice(ReplicatedStore store, Proposals proposals, Leader leader)
{
    public async Task<KeepVolumeResponse> RunAsync(
        KeepVolumeRequest request, Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        var (volume, _, node) = VolumeLookup.Copy(state, request.Name, request.Node);
        if (node.Status != NodeStatus.NodeReady)
            throw Refusals.Precondition($"node {node.Hostname} is down, so its files cannot be examined");
        var volumes = CopyChoice.Together(state, volume, node.Id);
        foreach (var each in volumes)
            caller.Need(Right.Own, each.Stack);
        var streams = new VolumeStreams(work.Streams);
        var found = await Task.WhenAll(volumes.Select(each => ExamineAsync(streams, each, node, cancellation)));
        if (found[0] is null)
            throw Refusals.Precondition(
                $"node {node.Hostname} has no files of volume {volume.Name}; `orc volume replaced` and `orc volume "
                + $"history {volume.Name}` list other copies, and `orc volume failover {volume.Name}` uses a standby");
        // Another volume without files here cannot follow, and its service names its own way out afterwards.
        var keeps = found.OfType<KeepVolume>().ToList();
        volumes.RemoveAll(each => !keeps.Exists(keep => keep.Name == each.Name));
        CheckDoubt(state, volume, keeps[0]);
        var answer = Describe(state, volumes, node);
        if (request.Token.Length == 0)
            return answer;
        if (request.Token != answer.Token)
            throw Refusals.Precondition($"volume {volume.Name}: its copies have changed meanwhile; try again");
        await using var holds = new VolumeHolds(new VolumeProposals(proposals, work, caller.Actor), store);
        foreach (var each in volumes)
            foreach (var other in CopyChoice.GivenUpFor(each, each.On(node.Id)!))
                await holds.TakeAsync(
                    [each.Name], VolumeLookup.NodeOf(state, other), "is being given up", request.Stop, cancellation);
        await holds.EndAsync([.. keeps.Select(keep => new Operation { KeepVolume = keep })]);
        return answer;
    }

    private static async Task<KeepVolume?> ExamineAsync(
        VolumeStreams streams, Volume volume, Node node, CancellationToken cancellation)
    {
        var copy = volume.On(node.Id)!;
        if (copy.Held.Length > 0)
            throw Refusals.Precondition($"volume {volume.Name} {copy.Held}; wait until that is done");
        var call = new VolumeCall { Name = volume.Name, Verb = VolumeVerb.VolumeIdentify, Arrival = copy.Arrival };
        var found = (await streams.AskAsync(node, call, cancellation)).Found;
        return found is not { Exist: true } || !DataIdentities.IsGood(found.Identity) ? null
            : new KeepVolume { Name = volume.Name, NodeId = node.Id, Arrival = found.Arrival, Found = found.Identity };
    }

    internal static void CheckDoubt(ClusterState state, Volume volume, KeepVolume keep)
    {
        var copy = volume.On(keep.NodeId)!;
        var found = new StoredVolume { Arrival = keep.Arrival, Identity = keep.Found };
        if (DataRules.WhyNotStart(state, volume, copy) is null && CopyChoice.GivenUpFor(volume, copy).Count == 0
            && (copy.Arrival.Length == 0 || copy.Arrival == keep.Arrival)
            && DataRules.Matches(copy.Identity, copy.Arrival, found))
            throw Refusals.Precondition($"volume {volume.Name} needs no choice, because it has these files already");
    }

    private static KeepVolumeResponse Describe(ClusterState state, List<Volume> volumes, Node node)
    {
        var givenUp = volumes.SelectMany(volume => CopyChoice.GivenUpFor(volume, volume.On(node.Id)!)).ToList();
        var doubted = volumes.Select(volume => DataRules.WhyNotStart(state, volume, volume.On(node.Id)!))
            .SelectMany(obstacle => obstacle?.Others ?? []);
        var hostnames = givenUp.Select(copy => VolumeLookup.NodeOf(state, copy).Hostname).Union(doubted).ToList();
        var generations = givenUp.Select(copy => copy.Identity?.Lineage.LastOrDefault());
        return new KeepVolumeResponse
        {
            Volumes = { volumes.Select(volume => volume.Name) }, Hostname = node.Hostname, GivenUp = { hostnames },
            Token = string.Join('.', [node.Id, .. hostnames, .. generations]),
        };
    }
}
