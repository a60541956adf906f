using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Secrets;

/// <summary>
/// Asks another server to decrypt secrets for an agent if the leader is locked. A server is locked if it was restarted
/// in a locked cluster, until a user types the unlock key.
/// </summary>
internal sealed class UnlockedServers(HeldKey key, Identity identity, ReplicatedStore store)
{
    private static readonly TimeSpan s_attempt = TimeSpan.FromSeconds(3);

    /// <summary>
    /// True for calls by which agents get decrypted secrets. If the leader is locked, it can forward these calls to a
    /// server that is not.
    /// </summary>
    public static bool Answer(string? path) => path is
        "/orchestrator.v1.Dispatcher/GetSecrets" or "/orchestrator.v1.Dispatcher/GetLogin" or "/orchestrator.v1.Dispatcher/GetCertificates";

    /// <returns>The answer of another server that can decrypt the secrets. Null if this server can do it itself, or if
    /// no server can.</returns>
    public async Task<T?> AskAsync<T>(
        Caller node, Func<Dispatcher.DispatcherClient, CallOptions, AsyncUnaryCall<T>> ask,
        CancellationToken cancellation) where T : class
    {
        if (!store.IsLeader || store.State.Cluster is not { } cluster || !KeySteps.IsLocked(cluster, key.Current?.Id))
            return null;
        var servers = cluster.Servers.Where(s => !s.Locked && s.Id != identity.Current.Id).Select(s => s.ApiAddress).ToList();
        if (servers.Count == 0)
            return null;
        using var channel = new ServerChannel(servers, identity) { Patience = TimeSpan.Zero };
        // The other server checks by the serial number whether the node's certificate was revoked. Without it, the
        // server would refuse a node of which only an earlier certificate was revoked.
        var caller = new Metadata
        {
            { Caller.RoleHeader, Role.Agent.Name() },
            { Caller.IdHeader, node.Id },
            { Caller.SerialHeader, node.Serial },
        };
        return await ask(new Dispatcher.DispatcherClient(channel), new CallOptions(caller, DateTime.UtcNow + s_attempt, cancellation));
    }
}
