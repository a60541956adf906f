namespace Orchestrator.Model.Planning;

/// <summary>Words the results of forecasts.</summary>
public static class ForecastText
{
    private const int MaxStops = 20;

    /// <summary>Returns whether the service would run with fewer replicas than it needs.</summary>
    public static bool LosesReplicas(this ServiceFate fate) =>
        fate.Fate == Fate.Waits && fate.Remaining < fate.Replicas;

    internal static string Summarize(Forecast forecast)
    {
        List<string> parts = [.. forecast.Concerns.DistinctBy(concern => concern.Subject).Select(Summarize)];
        if (forecast.Outages is [var first, ..] all)
            parts.Add(all.Count == 1 ? $"{first} would stop"
                : $"{first} and {(all.Count == 2 ? all[1] : Count(all.Count - 1, "other service"))} would stop");
        var waiting = forecast.Services.Count(fate => fate.Fate == Fate.Waits);
        return parts.Count > 0 ? string.Join(", and ", parts)
            : waiting > 0 ? $"there would be no outage, but replicas of {Count(waiting, "service")} would wait"
            : "all services would run";
    }

    internal static IEnumerable<string> ListStops(Forecast forecast)
    {
        var all = forecast.Services.Where(LosesReplicas).OrderBy(fate => fate.Remaining > 0).ToList();
        var shown = all.Take(MaxStops).Select(fate => $"{DescribeStop(fate)}, because {fate.Reason}; {fate.Remedy}");
        return all.Count <= MaxStops ? shown
            : shown.Append($"the drain also stops replicas of {Count(all.Count - MaxStops, "other service")}");
    }

    private static string Summarize(Finding concern) => concern.Subject switch
    {
        QuorumForecast.Subject => "the servers would have no quorum",
        Forecaster.DownSubject => $"{concern.About} is down already",
        MemoryForecast.Subject => $"{concern.Machine} would lack memory",
        _ => $"{concern.About} would lose its majority",
    };

    private static string DescribeStop(ServiceFate fate) => fate switch
    {
        { Idle: true, Remaining: 0 } => $"{fate.Service} cannot start any more",
        { Remaining: 0 } => $"{fate.Service} stops",
        _ => $"{fate.Service} loses {fate.Replicas - fate.Remaining} of its {fate.Replicas} replicas",
    };

    internal static string Count(int count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";
}
