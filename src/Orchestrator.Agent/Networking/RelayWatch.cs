using Microsoft.Extensions.Logging;
using Orchestrator.Linux;

namespace Orchestrator.Agent.Networking;

/// <summary>Pings the possible relays of an outbound-only node through the tunnel, and replaces a silent relay.
/// </summary>
internal sealed class RelayWatch(DataPlane dataPlane, TimeProvider time, ILogger logger)
{
    private const long TroubleMs = 30_000;
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private long _neededSinceMs = time.NowMs();

    public IReadOnlyList<string> Troubles { get; private set; } = [];

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (!dataPlane.FullTunnel.IsOutboundOnly)
            await Task.Delay(Timeout.Infinite, cancellation);
        var choice = new RelayChoice(dataPlane.Networks.Relay, time.NowMs());
        while (true)
        {
            var (candidates, pause) = (dataPlane.RelayCandidates, Task.Delay(s_pause, time, cancellation));
            var asked = choice.ToAsk(candidates ?? [], time.NowMs());
            foreach (var number in await TunnelPing.AskAsync(asked, cancellation))
                choice.Hear(number, time.NowMs());
            var relay = choice.Choose(candidates ?? [], time.NowMs());
            if (relay is { } chosen && chosen != dataPlane.Networks.Relay)
                await UseAsync(chosen, cancellation);
            Report(isMissing: relay is null && candidates is not null);
            await pause;
        }
    }

    private async Task UseAsync(int relay, CancellationToken cancellation)
    {
        try
        {
            await dataPlane.UseRelayAsync(relay, cancellation);
            logger.LogInformation("node number {Number} is the relay to other outbound-only workers", relay);
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            logger.LogError("the relay could not be changed: {Reason}", e.Message);
        }
    }

    private void Report(bool isMissing)
    {
        if (!isMissing)
            _neededSinceMs = time.NowMs();
        Troubles = time.NowMs() - _neededSinceMs < TroubleMs ? []
            : ["no relay answers on UDP port 4788, so this worker cannot reach other outbound-only workers"];
    }
}
