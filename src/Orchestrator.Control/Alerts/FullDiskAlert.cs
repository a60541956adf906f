using Orchestrator.Model;

namespace Orchestrator.Control.Alerts;

/// <summary>Other alerts are stored before they are sent. This one lives in the leader's memory, because a leader with
/// a full disk can store nothing.</summary>
internal sealed class FullDiskAlert
{
    // A leader first tries to hand over to a server with room.
    private const long HandoverMs = 2500;

    private long? _fullSinceMs;
    private Alert? _open;

    /// <summary>Returns the alert if it has just begun or ended.</summary>
    public Alert? Next(bool isFull, long nowMs)
    {
        _fullSinceMs = isFull ? _fullSinceMs ?? nowMs : null;
        if (_open is null && nowMs - _fullSinceMs >= HandoverMs)
            return _open = new Alert { Id = "full-leader", SinceMs = nowMs, Finding = Describe() };
        if (isFull || _open is not { } open)
            return null;
        _open = null;
        return new Alert(open) { EndedMs = nowMs };
    }

    private static Finding Describe() => new Finding
    {
        Subject = "disk", Outage = true, Remedy = "free space on the servers, which orc doctor names",
        Problem = "the leader's disk is full, so failed replicas may not restart, and orc ps may show old states",
    };
}
