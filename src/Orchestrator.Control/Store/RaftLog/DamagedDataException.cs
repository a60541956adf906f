namespace Orchestrator.Control.Store.RaftLog;

/// <summary>
/// A data file of this server is damaged, for example by a broken disk. With such data the server must neither vote nor
/// lead, because it may have lost entries that it has acknowledged.
/// </summary>
public sealed class DamagedDataException(string file, string reason, Exception? cause = null)
    : Exception($"{file} is damaged: {reason}", cause)
{
    public string File => file;
}
