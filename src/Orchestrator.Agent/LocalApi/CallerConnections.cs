using System.Collections.Concurrent;
using Orchestrator.Model;

namespace Orchestrator.Agent.LocalApi;

/// <summary>The connections from containers to the SSH agent of a build's caller. The caller opens its agent's socket,
/// and the data goes through the gRPC call of the build.</summary>
internal sealed class CallerConnections
{
    private readonly ConcurrentDictionary<int, CallerConnection> _open = [];
    private int _numbers;

    /// <param name="sshId">The id of the SSH agent, as in `--mount=type=ssh,id=ID`.</param>
    /// <param name="send">Sends data to the caller.</param>
    public CallerConnection Open(string sshId, Action<BuildStream> send)
    {
        var number = Interlocked.Increment(ref _numbers);
        return _open[number] = new CallerConnection(sshId, number, send, () => _open.TryRemove(number, out _));
    }

    /// <summary>Passes data from the SSH agent to the container. The data is ignored if the container has closed the
    /// connection.</summary>
    public void Receive(BuildStream data)
    {
        if (_open.TryGetValue(data.Number, out var connection))
            connection.Receive(data);
    }
}
