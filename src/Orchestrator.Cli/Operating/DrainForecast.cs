using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Operating;

/// <summary>Tells what a drain would do, in place of it or before it.</summary>
internal static class DrainForecast
{
    private static readonly TimeSpan WarningTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Implements <c>--dry-run</c>, and returns the exit code that a script's drain would have.</summary>
    public static async Task<int> ShowAsync(
        Session session, ForecastDrainRequest drain, IEnumerable<string> accepted, CancellationToken stop)
    {
        var request = new ForecastDrainRequest(drain) { Checks = true, Accept = { accepted } };
        var forecast = await session.Api.ForecastDrainAsync(request, cancellationToken: stop);
        ForecastView.Show(session, forecast, "After a drain of");
        session.Warn(forecast.Warnings);
        foreach (var refusal in forecast.Refusals)
            session.Error.WriteLine($"orc: {Text.OneLine(refusal)}");
        session.Error.WriteLine("dry run: nothing was changed");
        return forecast.Refusals.Count > 0 ? ExitCode.Failed : ExitCode.Done;
    }

    /// <summary>Names what the drain will stop. Returns null if the servers cannot tell. The drain goes on then,
    /// and reports its own errors.</summary>
    public static async Task<Forecast?> TryWarnAsync(
        Session session, ForecastDrainRequest drain, CancellationToken stop)
    {
        try
        {
            var forecast = await session.Api.ForecastDrainAsync(
                drain, deadline: DateTime.UtcNow + WarningTimeout, cancellationToken: stop);
            if (forecast.Refusals.Count > 0)
                return null;
            session.Warn(forecast.Stops);
            return forecast;
        }
        catch (RpcException e) when (!stop.IsCancellationRequested && e.StatusCode != StatusCode.Unavailable)
        {
            return null;
        }
    }

    /// <summary>Returns whether a service would lose its last running replica.</summary>
    public static bool HasOutage(Forecast? forecast) =>
        forecast?.Services.Any(fate => fate is { Fate: Fate.Waits, Idle: false, Replicas: > 0, Remaining: 0 }) == true;

    /// <summary>Says what becomes of the replicas of a drained node.</summary>
    public static string Describe(Forecast? forecast)
    {
        var waiting = forecast?.Services.Where(fate => fate is { Fate: Fate.Waits, Idle: false }) ?? [];
        return waiting.Select(fate => fate.Service).ToList() is [_, ..] ids
            ? $"replicas of {ForecastView.List(ids)} get no successor, and any others move"
            : "its replicas are being replaced elsewhere";
    }
}
