using System.Globalization;
using System.Text;
using Orchestrator.Execution;

namespace Orchestrator.Agent.Standbys;

/// <summary>The file that tells a restarted agent that it may have extended a lease.</summary>
internal sealed class GrantRecord(string path)
{
    private readonly Lock _lock = new Lock();

    /// <summary>Returns 0 if there was no extension. A file that cannot be read counts as one of unknown time.
    /// </summary>
    public long Load()
    {
        try
        {
            return !File.Exists(path) ? 0
                : long.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out var ms) && ms > 0 ? ms : 1;
        }
        catch (IOException)
        {
            return 1;
        }
    }

    public void Save(long clusterMs)
    {
        lock (_lock)
            AtomicFile.Write(path, Encoding.UTF8.GetBytes(clusterMs.ToString(CultureInfo.InvariantCulture)));
    }
}
