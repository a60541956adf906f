using Grpc.Core;
using Orchestrator.Agent.Session;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Docker;

/// <summary>Connects to the servers with the token in a file. The file is read for each request, so the operator can
/// add, replace and remove the token while the agent runs.</summary>
internal sealed class SocketToken(string path, NodeMembership membership) : IDisposable
{
    private const int BytesMost = 4096;
    private readonly Lock _lock = new();
    private (string Token, IReadOnlyList<string> Servers, Credentials Node)? _used;
    private ServerChannel? _channel;

    public CallInvoker? Connect()
    {
        var text = new FileInfo(path) is { Exists: true, Length: <= BytesMost } ? File.ReadAllText(path).Trim() : "";
        var now = (text, membership.Servers, membership.Identity.Current);
        lock (_lock)
        {
            if (_used.Equals(now))
                return _channel;
            _channel?.Dispose();
            _used = now;
            var isToken = text.Length > 0 && text.All(c => c is > ' ' and <= '~');
            return _channel = isToken ? new(now.Servers, now.Current.Trusted, text) : null;
        }
    }

    public void Dispose() => _channel?.Dispose();
}
