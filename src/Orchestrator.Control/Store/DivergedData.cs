using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Control.Store;

/// <summary>
/// Moves a server's data to another directory if its state differs from that of the other servers. The server must
/// first leave the Raft group, and then joins it again with empty data. If a member deleted entries that it had
/// acknowledged, the group could lose committed changes. A marker file makes the server continue with these steps after
/// a crash.
/// </summary>
internal sealed class DivergedData(string directory)
{
    private static readonly string[] s_parts = ["wal", "witness", "snapshots", "members"];
    private readonly string _mark = Path.Combine(directory, "rejoining");

    public bool IsMarked => File.Exists(_mark);

    /// <summary>
    /// True if the data is complete. If the server replaces it only to change its address, it stays complete until the
    /// server has left the group.
    /// </summary>
    public bool IsWhole => !IsMarked || new FileInfo(_mark).Length > 0;

    public void Mark(bool isWhole = false) => AtomicFile.Write(_mark, isWhole ? "whole"u8 : []);

    public void Unmark() => DurableFile.Delete(_mark);

    /// <summary>Moves the data away, and returns its new directory.</summary>
    public string SetAside(DateTimeOffset now)
    {
        var aside = Path.Combine(directory, $"diverged-{now.ToUnixTimeMilliseconds()}");
        Directory.CreateDirectory(aside);
        foreach (var part in s_parts.Where(p => Path.Exists(Path.Combine(directory, p))))
            DurableFile.Rename(Path.Combine(directory, part), Path.Combine(aside, part));
        return aside;
    }
}
