using Microsoft.AspNetCore.Connections;
using Orchestrator.DockerApi.Wire;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Lends a client's connection to a second Kestrel, which speaks HTTP/2 on it.</summary>
internal sealed class UpgradedConnection : DefaultConnectionContext
{
    private readonly ClientConnection _client;
    private readonly TaskCompletionSource _ended = new TaskCompletionSource();

    public UpgradedConnection(ClientConnection client) =>
        (_client, Transport, ConnectionClosed) = (client, client, client.ConnectionClosed);

    public Task Ended => _ended.Task;

    public override void Abort(ConnectionAbortedException abortReason) => _client.Abort(abortReason);

    public override ValueTask DisposeAsync()
    {
        _ended.TrySetResult();
        return base.DisposeAsync();
    }
}
