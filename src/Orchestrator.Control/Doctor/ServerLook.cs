using System.Diagnostics;
using Orchestrator.Control.Backups;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Doctor;

/// <summary>
/// Collects the facts for <c>orc doctor</c> about a server's machine and its connections to the other servers.
/// </summary>
/// <param name="dataDirectory">The data directory of this server.</param>
/// <param name="knownLevel">Returns the highest format level of the Raft log that this server accepts.</param>
/// <param name="identity">The identity of this server.</param>
internal sealed class ServerLook(string dataDirectory, Func<int> knownLevel, Identity identity)
{
    // TCP repeats a lost SYN twice within this time, so a lossy link does not look like a firewall.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3.5);

    public async Task<ServerFacts> LookAsync(ExamineServerRequest request, CancellationToken cancellation)
    {
        var (began, clock) = (Stopwatch.GetTimestamp(), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var tried = await Task.WhenAll(request.Addresses.Select(a => TcpTrial.TryAsync(a, s_patience, cancellation)));
        var disk = new DriveInfo(dataDirectory);
        return new ServerFacts
        {
            ClockMs = clock,
            Disks = { new DiskFacts { Path = dataDirectory, TotalBytes = disk.TotalSize, FreeBytes = disk.AvailableFreeSpace } },
            Tried = { tried },
            KnownLevel = knownLevel(),
            AuthorityStep = identity.Current.Trusted.Step,
            LacksRestic = !ResticSettings.IsInstalled,
            TookMs = (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds,
        };
    }
}
