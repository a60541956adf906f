using Grpc.Net.Client;

namespace Orchestrator.Transport;

/// <summary>The gRPC channels to one server. A lane gets its channel with its first call.</summary>
internal sealed class LaneChannels(Func<Lane, GrpcChannel> open) : IDisposable
{
    private readonly Dictionary<Lane, GrpcChannel> _channels = [];
    private bool _isDisposed;

    public GrpcChannel For(Lane lane)
    {
        lock (_channels)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _channels.TryGetValue(lane, out var channel) ? channel : _channels[lane] = open(lane);
        }
    }

    public void Dispose()
    {
        lock (_channels)
            _isDisposed = true;
        foreach (var channel in _channels.Values)
            channel.Dispose();
    }
}
