using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Networking;

/// <summary>
/// Restores networks and endpoints that other programs removed, and checks on which ports the machine's programs
/// listen.
/// </summary>
internal static class Mending
{
    // The kernel's events cover routing rules and tables. The regular mending finds all other damage.
    private const int LooksForOneMending = 3;

    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(2);

    // The agent's own changes cause many events, too.
    private static readonly TimeSpan s_afterEvent = TimeSpan.FromMilliseconds(200);

    /// <returns>A task that runs until it is cancelled.</returns>
    public static async Task RunAsync(DataPlane dataPlane, ILogger logger, CancellationToken cancellationToken)
    {
        using var removals = new RemovalWatch();
        for (var looks = 1L; ; looks++)
        {
            await TryAsync(dataPlane.Publisher.LookAtProgramsAsync, logger, cancellationToken);
            var (pause, waiting) = (Tick.Until(s_look), Stopwatch.StartNew());
            while (pause - waiting.Elapsed is { Ticks: > 0 } left
                && await removals.WaitForEventAsync(left, cancellationToken))
            {
                if (removals.HasSeenRemoval())
                    await TryAsync(dataPlane.MendAsync, logger, cancellationToken);
                await Task.Delay(s_afterEvent, cancellationToken);
            }
            if (looks % LooksForOneMending == 0)
                await TryAsync(dataPlane.MendAsync, logger, cancellationToken);
        }
    }

    private static async Task TryAsync(
        Func<CancellationToken, Task> step, ILogger logger, CancellationToken cancellationToken)
    {
        try
        {
            await step(cancellationToken);
        }
#pragma warning disable CA1031 // Log any failure, because the next round may succeed.
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
#pragma warning restore CA1031
        {
            logger.LogError(e,
                "it could not be checked whether the networks and published ports of this node still work");
        }
    }
}
