using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Binds the replicas of a shared volume to its server, and ends them when the volume gets other files.
/// </summary>
internal static class SharedVolumeChanges
{
    /// <summary>Completes the mounts that the leader has planned for a replica that is being placed.</summary>
    public static void Bind(Draft draft, Replica placed)
    {
        var clients = placed.SharedVolumes.Select(planned => Bind(draft, planned, placed.Stack)).ToList();
        placed.SharedVolumes.Clear();
        placed.SharedVolumes.Add(clients);
    }

    /// <summary>Runs at the end of each change, so that it covers failovers, restores and removals alike. Their
    /// replicas may hang on a lost node, so nobody waits for them to stop.</summary>
    public static void EndOutdated(Draft draft)
    {
        if (!draft.EditedVolumes.Any(each => HasLostServer(draft.Before.Volumes.GetValueOrDefault(each.Name), each)))
            return;
        bool IsOutdated(VolumeClient client) => !SharedVolumes.IsCurrent(client, draft.Volume(client.Volume));
        var outdated = draft.Services.SelectMany(service => draft.ReplicasOf(service.Id).All)
            .Where(replica => replica.IsLive() && replica.SharedVolumes.Any(c => !c.IsOutdated && IsOutdated(c)));
        foreach (var next in outdated.Select(replica => replica.Copy()).ToList())
        {
            foreach (var (index, client) in next.SharedVolumes.Index().ToList())
                next.SharedVolumes[index] = new VolumeClient(client) { IsOutdated = IsOutdated(client) };
            next.Desired = DesiredState.DesiredShutdown;
            draft.Put(next);
        }
    }

    private static bool HasLostServer(Volume? before, Volume after) => (before?.Copies ?? [])
        .Select(copy => new VolumeClient { NodeId = copy.NodeId, Server = copy.Server })
        .Any(client => SharedVolumes.IsCurrent(client, before) && !SharedVolumes.IsCurrent(client, after));

    // An earlier replica of the same change may have given the volume its primary node.
    private static VolumeClient Bind(Draft draft, VolumeClient planned, string stack)
    {
        var volume = draft.Edit(planned.Volume, stack);
        var copy = SharedVolumes.FindPrimary(volume) ?? volume.MakeOn(planned.NodeId, draft.NowMs);
        // The node might miss a short time without clients, in which it should have moved the files into its pool.
        if (!SharedVolumes.ClientsOf(volume, copy, draft.ReplicasOf).Any())
            copy.Server = new VolumeServer
            {
                Revision = draft.Revision, Number = ChooseNumber(draft, copy.NodeId), Arrival = copy.Arrival,
            };
        return new VolumeClient(planned) { NodeId = copy.NodeId, Server = copy.Server.Clone() };
    }

    // The numbers are taken in turn, so that a new server seldom gets the address of one that has just ended.
    private static int ChooseNumber(Draft draft, string nodeId) => Enumerable.Range(0, SharedVolumes.MaxPerNode)
        .Select(step => (int)((draft.Revision + (ulong)step) % SharedVolumes.MaxPerNode) + 1)
        .Except(draft.Volumes.Select(volume => volume.On(nodeId)?.Server?.Number ?? 0)).FirstOrDefault();
}
