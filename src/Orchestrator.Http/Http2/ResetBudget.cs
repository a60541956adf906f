using Orchestrator.Http.Frames;

namespace Orchestrator.Http.Http2;

/// <summary>Limits the streams that a client wastes, because each costs this node much more than the client.</summary>
internal struct ResetBudget
{
    private const int Burst = 1000, RefillMs = 5;

    private long _fullAt;

    public Http2Error Spend(long nowMs)
    {
        _fullAt = Math.Max(_fullAt, nowMs) + RefillMs;
        return _fullAt - nowMs > Burst * RefillMs ? Http2Error.Calm : Http2Error.None;
    }
}
