using Orchestrator.Model.State;

namespace Orchestrator.Model.Trust;

/// <summary>Decides whether the rotation of the cluster's CA may take its next step.</summary>
public static class RotationRules
{
    private const int NamedMost = 10;

    /// <summary>Returns the machines and administrators that have not followed the last step.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="serverSteps">The steps that the servers report, by their ids. Silent servers are missing.</param>
    /// <param name="nowMs">The present time.</param>
    public static IReadOnlyList<AuthorityHolder> Behind(
        ClusterState state, IReadOnlyDictionary<string, int> serverSteps, long nowMs)
    {
        var (step, prepared) = (state.Cluster!.AuthorityStep, PreparedStep(state.Cluster));
        AuthorityHolder Holder(CredentialKind kind, string name, bool reachable, int own) =>
            new() { Kind = kind, Name = name, Reachable = reachable, LacksNew = own >= 0 && own < prepared };
        return step == 0 ? [] :
        [
            .. from server in state.Cluster.Servers
               let own = serverSteps.GetValueOrDefault(server.Id, -1)
               where own < step
               select Holder(CredentialKind.CredentialServer, server.Hostname, own >= 0, own),
            .. from node in state.Nodes.Values
               let own = node.Description?.AuthorityStep ?? 0
               where own < step && !state.Access.IsRevokedSince(CredentialKind.CredentialAgent, node.Id, node.JoinedMs)
               orderby node.Hostname
               select Holder(CredentialKind.CredentialAgent, node.Hostname, node.Status == NodeStatus.NodeReady, own),
            .. from person in state.Access.Administrators.Values
               where person.AuthorityStep < step && person.ExpiresMs > nowMs
                   && !state.Access.IsRevokedSince(CredentialKind.CredentialAdmin, person.Name, person.CreatedMs)
               select Holder(CredentialKind.CredentialAdmin, person.Name, reachable: false, person.AuthorityStep),
        ];
    }

    /// <summary>
    /// Returns the reason why the next step must wait, or null if it may be taken. A server that has missed a step
    /// would lose its connection to the others, so <paramref name="force"/> never applies to servers.
    /// </summary>
    public static string? Obstacle(RotationPhase phase, IReadOnlyList<AuthorityHolder> behind, bool force)
    {
        if (behind.Where(h => h.Kind == CredentialKind.CredentialServer).ToList() is { Count: > 0 } servers)
            return "the rotation of the CA needs all servers, and these are down or have missed its last step: "
                + $"{Names(servers)}; start them, or remove lost ones with `orc cluster revoke server NAME`";
        return phase == RotationPhase.RotationPrepared && !force
            && behind.Where(h => h.LacksNew).ToList() is { Count: > 0 } others
            ? $"these would be locked out, because they do not have the new CA yet: {Names(others)}. Nodes get it "
                + "when their agent runs this release and is connected. Administrators get it with `orc cluster "
                + "context refresh`. To lock them out, add --force"
            : null;
    }

    /// <summary>Warns in <c>orc doctor</c> of a rotation that nobody has finished.</summary>
    public static IEnumerable<Finding> Findings(ClusterState state) => state.Cluster?.Rotation is null ? [] :
    [
        new()
        {
            Subject = "ca",
            Problem = "the rotation of the CA is not finished, so the key of the old CA still works",
            Remedy = "orc cluster ca finish",
        },
    ];

    /// <summary>Returns whether a rotation of the CA was finished without the node, so that servers refuse
    /// it.</summary>
    public static bool IsLockedOut(Cluster cluster, Node node) => node.Status != NodeStatus.NodeReady
        && cluster.Rotation?.Phase != RotationPhase.RotationPrepared
        && (node.Description?.AuthorityStep ?? 0) < PreparedStep(cluster);

    /// <summary>Returns a text such as "node worker-3".</summary>
    public static string NameOf(AuthorityHolder holder) => holder.Kind switch
    {
        CredentialKind.CredentialServer => $"server {holder.Name}",
        CredentialKind.CredentialAgent => $"node {holder.Name}",
        _ => $"administrator {holder.Name}",
    };

    // Returns the step at which the present or the last rotation began.
    private static int PreparedStep(Cluster cluster) => cluster.AuthorityStep - cluster.Rotation?.Phase switch
    {
        RotationPhase.RotationPrepared => 0,
        RotationPhase.RotationSwitched => 1,
        _ => 2,
    };

    private static string Names(List<AuthorityHolder> holders) =>
        string.Join(", ", holders.Take(NamedMost).Select(NameOf))
        + (holders.Count > NamedMost ? $" and {holders.Count - NamedMost} more" : "");
}
