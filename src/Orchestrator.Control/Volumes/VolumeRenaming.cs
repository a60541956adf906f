using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Answers <c>orc volume rename</c>. Files are copied only to or from a path.</summary>
internal sealed class VolumeRenaming(ReplicatedStore store, Proposals proposals, Leader leader)
{
    private const string NextStep = "apply the file that has this name";

    public async Task RunAsync(
        RenameVolumeRequest request, IServerStreamWriter<VolumeProgress> responses, Caller caller,
        CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        await store.ReadBarrierAsync(stop.Token);
        var (name, to) = (VolumeLookup.NameOf(request.Name), Check(VolumeLookup.NameOf(request.To)));
        var (changes, progress) = (new VolumeProposals(proposals, work, caller.Actor), new TransferProgress(responses));
        if (DataPaths.IsPath(name) || DataPaths.IsPath(to))
        {
            var checkedRequest = new RenameVolumeRequest(request) { To = to };
            var sum = await CopyAsync(work, changes, checkedRequest, progress, stop.Token);
            await progress.EndAsync($"is copied to {to}", sum, $"its services wait until you {NextStep}", stop.Token);
            return;
        }
        var renames = VolumeRenames.Plan(store.State, name, to);
        if (renames.Count == 0)
            VolumeLookup.Volume(store.State, name);
        await changes.ProposeAsync([.. renames.Select(rename => new Operation { RenameVolume = rename })]);
        await progress.EndAsync($"is now called {to}; {NextStep}", new VolumeSum(), "", stop.Token);
    }

    private static string Check(string name)
    {
        var isGood = DataPaths.IsPath(name) ? name.Length <= 4096 && !name.Split('/').Contains("..")
            : name.Length > 0 && char.IsAsciiLetterOrDigit(name[0]) && Names.ResourceError(name) is null;
        return isGood ? name : throw Refusals.Invalid(
            $"the new name is \"{ShortText.Line(name, 100)}\"; expected a name such as shop_data, or an absolute path");
    }

    private async Task<VolumeSum> CopyAsync(
        LeaderWork work, VolumeProposals changes, RenameVolumeRequest request, TransferProgress progress,
        CancellationToken stop)
    {
        var (volume, copy, node) = VolumeLookup.Copy(store.State, request.Name, "");
        CheckCopy(volume, copy, node, request.To);
        await progress.BeginAsync($"is copied on {node.Hostname}", stop);
        var nodes = new NodeToNode(new VolumeStreams(work.Streams), node, node, progress) { Name = request.To };
        var incoming = new IncomingVolume(
            new RestorePlace(request.To, node, null),
            (part, cancellation) => nodes.FollowAsync(store.State, volume, copy, part, cancellation));
        var rename = new RenameVolume { Name = volume.Name, To = request.To, CopiedOn = node.Id };
        var renaming = new VolumeSwitch(work, changes)
        {
            AlsoHeld = [new HeldCopy(volume.Name, node, $"is being renamed to {request.To}")],
            AlsoChanged = [new Operation { RenameVolume = rename }],
        };
        return (await renaming.RunAsync([incoming], request.Stop, stop))[0];
    }

    private void CheckCopy(Volume volume, VolumeCopy copy, Node node, string to)
    {
        if (DataPaths.IsPath(to) && DataPaths.IsPath(volume.Name) && DataPaths.Overlap(volume.Name, to))
            throw Refusals.Invalid($"{volume.Name} and {to} overlap; choose a path beside the directory");
        if (VolumeRenames.FindObstacle(store.State.Volumes.Values, volume.Name, to) is { } taken)
            throw Refusals.Precondition(taken);
        if (node.Status != NodeStatus.NodeReady)
            throw Refusals.Precondition($"volume {volume.Name} cannot be copied, because {node.Hostname} is down");
        if (DataRules.WhyNotStart(store.State, volume, copy) is { } obstacle)
            throw Refusals.Precondition(obstacle.ToString());
        PathTransfers.Check(store.State, to, null, node);
    }
}
