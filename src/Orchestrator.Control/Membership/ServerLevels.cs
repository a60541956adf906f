using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Asks the cluster's servers which format level of the Raft log they support. Each level adds operations that earlier
/// releases cannot read.
/// </summary>
/// <param name="identity">The identity of this server.</param>
/// <param name="ownLevel">Returns the highest format level that this server accepts.</param>
internal sealed class ServerLevels(Identity identity, Func<int> ownLevel)
{
    private static readonly TimeSpan s_attempt = TimeSpan.FromSeconds(2);
    private volatile IReadOnlyList<ServerMember> _older = [];

    /// <summary>The servers that ran an earlier release at the last check.</summary>
    public IReadOnlyList<ServerMember> Older => _older;

    /// <summary>
    /// Returns the highest format level of the Raft log that all servers support, or 0 if a server does not answer.
    /// </summary>
    public async Task<int> AskAsync(Cluster cluster, CancellationToken cancellation)
    {
        var levels = await Task.WhenAll(cluster.Servers.Select(s => AskAsync(s, cancellation)));
        _older = [.. cluster.Servers.Zip(levels).Where(s =>
            s.Second is > 0 and < FormatLevel.Newest).Select(s => s.First)];
        return levels.DefaultIfEmpty().Min();
    }

    private async Task<int> AskAsync(ServerMember server, CancellationToken cancellation)
    {
        if (server.Id == identity.Current.Id)
            return ownLevel();
        return await FactsOfAsync(server, identity, cancellation) is { } facts
            ? Math.Max(FormatLevel.First, facts.KnownLevel) : 0;
    }

    /// <summary>Asks another server about itself. Returns null if it does not answer.</summary>
    public static async Task<ServerFacts?> FactsOfAsync(
        ServerMember server, Identity identity, CancellationToken cancellation)
    {
        try
        {
            using var channel = new ServerChannel([server.ApiAddress], identity) { Patience = TimeSpan.Zero };
            return await new Model.Membership.MembershipClient(channel).ExamineServerAsync(
                new ExamineServerRequest(), deadline: DateTime.UtcNow + s_attempt, cancellationToken: cancellation);
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }
}
