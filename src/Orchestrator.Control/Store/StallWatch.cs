namespace Orchestrator.Control.Store;

/// <summary>
/// Notices a leader that sends no heartbeats any more. It counts checks and not time, so that a pause of the whole
/// process does not look like a stall.
/// </summary>
internal sealed class StallWatch
{
    private const int ChecksMost = 4;

    private long? _requests;
    private int _unchanged;

    /// <summary>Returns true if this server must give up its leadership.</summary>
    /// <param name="requests">The number of its finished requests to followers. It is null if a request is under way,
    /// or if this server leads no other one.</param>
    public bool Check(long? requests)
    {
        _unchanged = requests is not null && requests == _requests ? _unchanged + 1 : 0;
        _requests = requests;
        return _unchanged >= ChecksMost;
    }
}
