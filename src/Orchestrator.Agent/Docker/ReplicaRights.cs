using Grpc.Core;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;

namespace Orchestrator.Agent.Docker;

/// <summary>Asks the servers for the permits of a replica's socket. The last answer holds while they are
/// unreachable.</summary>
internal sealed class ReplicaRights(Assignment replica, Dispatcher.DispatcherClient servers, TimeProvider clock)
{
    private static readonly TimeSpan s_fresh = TimeSpan.FromSeconds(5), s_patience = TimeSpan.FromSeconds(2);
    private readonly Lock _lock = new();
    private Task<SocketRights> _known = Task.FromResult(new SocketRights(replica.Stack));
    private long? _asked;

    public Task<SocketRights> FindAsync()
    {
        lock (_lock)
        {
            if (_asked is not { } asked || clock.GetElapsedTime(asked) > s_fresh)
                (_asked, _known) = (clock.GetTimestamp(), AskAsync(_known));
            return _known;
        }
    }

    private async Task<SocketRights> AskAsync(Task<SocketRights> before)
    {
        try
        {
            var permits = await servers.GetDockerPermitsAsync(
                new() { ReplicaId = replica.ReplicaId }, deadline: DateTime.UtcNow + s_patience);
            return new(replica.Stack, permits.Read, permits.Root);
        }
        catch (RpcException)
        {
            return await before;
        }
    }
}
