using System.Diagnostics;
using Orchestrator.Control.Backups;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Doctor;

/// <summary>
/// Collects the facts for <c>orc doctor</c> about a server's machine and its connections to the other servers.
/// </summary>
/// <param name="dataDirectory">The data directory of this server.</param>
/// <param name="knownLevel">Returns the highest format level of the Raft log that this server accepts.</param>
/// <param name="identity">The identity of this server.</param>
internal sealed class ServerLook(string dataDirectory, Func<int> knownLevel, Identity identity, Supervisor supervisor)
{
    public async Task<ServerFacts> LookAsync(ExamineServerRequest request, CancellationToken cancellation)
    {
        var (began, clock) = (Stopwatch.GetTimestamp(), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var places = PlaceTrials.RunAsync(request.Places, cancellation);
        var tried = await Task.WhenAll(
            request.Addresses.Select(a => TcpTrial.TryAsync(a, NodeTimeouts.Examination.Work, cancellation)));
        var outdated = await ResticVersion.FindOutdatedAsync("restic", cancellation);
        var disk = new DriveInfo(dataDirectory);
        return new ServerFacts
        {
            ClockMs = clock,
            Disks = { new DiskFacts { Path = dataDirectory, TotalBytes = disk.TotalSize, FreeBytes = disk.AvailableFreeSpace } },
            Tried = { tried },
            KnownLevel = knownLevel(),
            AuthorityStep = identity.Current.Trusted.Step,
            Troubles = { supervisor.Troubles },
            LacksRestic = !ResticSettings.IsInstalled,
            ReplacedLibraries = { Linux.ReplacedLibraries.Of(Environment.ProcessId) },
            NeedsReboot = Linux.DueReboot.IsAnnounced,
            OutdatedRestic = outdated ?? "",
            PlaceProblems = { await places },
            TookMs = (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds,
        };
    }
}
