using Orchestrator.Model.State;

namespace Orchestrator.Model.Servers;

/// <summary>
/// Removes servers that an administrator gave up as lost. The state keeps their ids, because these servers are refused
/// if they come back with their outdated data.
/// </summary>
internal static class AbandonedServers
{
    private const int KeptMost = 16;

    public static Refusal? Abandon(Draft draft, ServerMember? survivor)
    {
        if (draft.Cluster is not { } cluster)
            return Refuse.NotFound("cluster: there is none yet");
        if (survivor is null || survivor.Id.Length == 0)
            return Refuse.Invalid("server: id is empty");
        if (draft.Level < FormatLevel.Second)
            return Refuse.Conflict("cluster: servers of the first release do not know which servers were given up");
        var next = cluster.Clone();
        IReadOnlyList<AbandonedServer> abandoned =
        [
            .. cluster.AbandonedServers,
            .. from lost in cluster.Servers
            where lost.Id != survivor.Id
            select new AbandonedServer { Id = lost.Id, Hostname = lost.Hostname },
        ];
        next.AbandonedServers.Clear();
        next.AbandonedServers.AddRange(abandoned.TakeLast(KeptMost));
        next.Servers.Clear();
        next.Servers.Add(survivor.Clone());
        draft.Put(next);
        return null;
    }
}
