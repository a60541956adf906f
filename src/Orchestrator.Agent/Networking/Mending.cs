using Microsoft.Extensions.Logging;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Networking;

/// <summary>
/// Restores networks and endpoints that other programs removed, and checks on which ports the machine's programs
/// listen.
/// </summary>
internal static class Mending
{
    // The kernel's events cover routing rules and tables. The regular mending finds all other damage.
    private const int TicksForOneLook = 10, TicksForOneMending = 30;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(200);

    /// <returns>A task that runs until it is cancelled.</returns>
    public static async Task RunAsync(DataPlane dataPlane, ILogger logger, CancellationToken cancellationToken)
    {
        using var removals = new RemovalWatch();
        for (var tick = 0L; ; tick++)
        {
            try
            {
                if (removals.HasSeenRemoval() || tick % TicksForOneMending == TicksForOneMending - 1)
                    await dataPlane.MendAsync(cancellationToken);
                if (tick % TicksForOneLook == 0)
                    await dataPlane.Publisher.LookAtProgramsAsync(cancellationToken);
            }
#pragma warning disable CA1031 // Log any failure, because the next round may succeed.
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
#pragma warning restore CA1031
            {
                logger.LogError(e,
                    "it could not be checked whether the networks and published ports of this node still work");
            }
            await Task.Delay(s_tick, cancellationToken);
        }
    }
}
