using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Tells a node what it cannot see by itself: how to reach a volume, and that a path is a single file.
/// </summary>
internal static class VolumeAccess
{
    private static readonly VolumeVerb[] VerbsWithFiles =
    [
        VolumeVerb.VolumeRead, VolumeVerb.VolumeReadAhead, VolumeVerb.VolumeCopy, VolumeVerb.VolumeWrite,
        VolumeVerb.VolumeAddFiles, VolumeVerb.VolumeSettle, VolumeVerb.VolumeDecline,
    ];

    /// <exception cref="Grpc.Core.RpcException">The agent would mistake the volume for a directory of its own.
    /// </exception>
    public static VolumeCall AddTo(VolumeCall call, ClusterState state, Node node)
    {
        if (!VerbsWithFiles.Contains(call.Verb) || call.ReadsArrival || call.ReplacedId.Length > 0)
            return call;
        var names = call.Copied.Count > 0 ? call.Copied.Select(each => each.Name) : [call.Name];
        var complete = new VolumeCall(call)
        {
            Reached = { names.Select(name => Find(state, name, node)).OfType<ReachedVolume>() },
            IsFile = state.Volumes.GetValueOrDefault(call.Name) is { } volume && volume.Copies.Any(volume.IsSingleFile),
        };
        return complete is { IsFile: false, Reached.Count: 0 } || node.Description.ReachesVolumes ? complete
            : throw Refusals.Precondition(
                $"the agent of {node.Hostname} cannot copy files, devices and file servers yet; run `orc upgrade`");
    }

    private static ReachedVolume? Find(ClusterState state, string name, Node node)
    {
        if (DataPaths.IsPath(name))
            return SharedData.IsSeenBy(state, name, node.Id) ? new ReachedVolume { Name = name } : null;
        return SharedData.FindMount(state, name) is { } mount
            ? new ReachedVolume { Name = name, Options = { mount.DriverOptions } } : null;
    }
}
