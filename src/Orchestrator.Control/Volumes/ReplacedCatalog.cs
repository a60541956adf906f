using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Lists and removes the files that nodes keep after the cluster has replaced them.</summary>
internal sealed class ReplacedCatalog(ReplicatedStore store, Leader leader)
{
    public async Task<ListReplacedFilesResponse> ListAsync(
        ListReplacedFilesRequest request, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        await work.Get<AwaitedFiles>().WaitAsync((nodeId, volume) => Count(work, nodeId, volume), cancellation);
        var name = VolumeLookup.NameOf(store.State, request.Volume);
        var all = All(store.State, work).FindAll(found => name.Length == 0 || found.Files.Volume == name);
        // A mistyped name must not look like a volume of which nothing is kept.
        if (all.Count == 0 && request.Volume.Length > 0)
            VolumeLookup.Volume(store.State, request.Volume);
        return Show(all);
    }

    public async Task<ListReplacedFilesResponse> RemoveAsync(
        RemoveReplacedFilesRequest request, Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        var found = Find(store.State, work, request.Id);
        if (request.Volume.Length > 0)
            CheckVolume(store.State, found.Files, request.Volume);
        if (caller.DryRun is { } dryRun)
            dryRun.AddRemoval(
                "replaced files", found.Files.Id, $"of volume {found.Files.Volume} on {found.Node.Hostname}");
        else
            await new VolumeStreams(work.Streams).AskAsync(found.Node, Removal(found.Files), cancellation);
        return Show([found]);
    }

    /// <summary>Deletes the replaced files of a removed volume. A node that does not answer does so itself later.
    /// </summary>
    public static Task RemoveAllAsync(ClusterState state, LeaderWork work, string volume, DataIdentity identity) =>
        Task.WhenAll(
            from found in All(state, work)
            where found.Files.Volume == volume && found.Files.Identity?.Id == identity.Id
            select new VolumeStreams(work.Streams).TryAskAsync(found.Node, Removal(found.Files)));

    public static int Count(LeaderWork work, string nodeId, string volume) =>
        work.Sessions.Machines.Replaced().Count(found => found.NodeId == nodeId && found.Files.Volume == volume);

    /// <summary>Returns the replaced files of all connected nodes, the oldest first.</summary>
    public static List<(Node Node, ReplacedFiles Files)> All(ClusterState state, LeaderWork work) =>
    [
        .. from found in work.Sessions.Machines.Replaced()
           where state.Nodes.ContainsKey(found.NodeId)
           orderby found.Files.ReplacedMs
           select (state.Nodes[found.NodeId], found.Files),
    ];

    public static (Node Node, ReplacedFiles Files) Find(ClusterState state, LeaderWork work, string id) =>
        All(state, work).FindAll(found => found.Files.Id == id) is [var first, ..] ? first
            : throw Refusals.NotFound(
                $"no connected node has the replaced files '{id}'; `orc volume replaced` lists them");

    public static void CheckVolume(ClusterState state, ReplacedFiles files, string volume, string advice = "")
    {
        if (files.Volume != VolumeLookup.NameOf(state, volume))
            throw Refusals.Invalid(
                $"the replaced files {files.Id} are those of volume {files.Volume}, and not of {volume}{advice}");
    }

    private static VolumeCall Removal(ReplacedFiles files) =>
        new VolumeCall { Name = files.Volume, Verb = VolumeVerb.VolumeRemove, ReplacedId = files.Id };

    private ListReplacedFilesResponse Show(IEnumerable<(Node Node, ReplacedFiles Files)> all) =>
        new ListReplacedFilesResponse
        {
            Files =
            {
                all.Select(found => new ReplacedFiles(found.Files)
                {
                    Hostname = found.Node.Hostname, MayBeLast = NodeDataOrders.MayBeLast(store.State, found.Files),
                }),
            },
        };
}
