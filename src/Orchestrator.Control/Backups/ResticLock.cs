using System.Net;

namespace Orchestrator.Control.Backups;

/// <summary>A lock in a repository. <c>restic unlock</c> would take the lock of another server with the same host name
/// for a dead one, and would send a signal to its process number here.</summary>
/// <param name="Time">The owner renews it every five minutes.</param>
internal sealed record ResticLock(DateTimeOffset Time, string Hostname, int ProcessId)
{
    public static readonly TimeSpan Life = TimeSpan.FromMinutes(30);

    /// <summary>Returns whether the owner has surely ended.</summary>
    /// <param name="isOnlyServer">True if no other server can have made the lock.</param>
    public bool IsStale(DateTimeOffset now, bool isOnlyServer)
    {
        if (now - Time > Life)
            return true;
        return Hostname == Dns.GetHostName() && !Directory.Exists($"/proc/{ProcessId}")
            && (isOnlyServer || ResticProcess.HasEndedLately(ProcessId));
    }
}
