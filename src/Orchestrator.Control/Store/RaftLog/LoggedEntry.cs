namespace Orchestrator.Control.Store.RaftLog;

/// <summary>An entry of the Raft log. Its payload stays in memory until it is applied.</summary>
internal sealed class LoggedEntry(long term, bool isConfiguration, byte[]? payload)
{
    private volatile byte[]? _payload = payload;

    public long Term => term;

    /// <summary>True if the payload is a list of members.</summary>
    public bool IsConfiguration => isConfiguration;

    public byte[]? Payload => _payload;

    /// <summary>The object by which the proposer of this entry gets its results.</summary>
    public object? Context { get; set; }

    /// <summary>Null until the entry is written.</summary>
    public EntryPlace? Place { get; set; }

    public Task Flushed { get; set; } = Task.CompletedTask;

    public byte[] Read(LogFiles files) => _payload ?? files.ReadPayload(Place!);

    public void ReleaseMemory() => (_payload, Context) = (null, null);
}
