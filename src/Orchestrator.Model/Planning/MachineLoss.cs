namespace Orchestrator.Model.Planning;

/// <summary>The result of the forecast for a single machine, without the fates of all services.</summary>
public sealed record MachineLoss(string Hostname, bool IsSurvived, int Outages, string Summary)
{
    private const int MaxNamed = 100;

    public static MachineLoss Of(Forecast forecast) =>
        new MachineLoss(forecast.Machines[0], forecast.Survives, forecast.Outages.Count, forecast.Summary);

    /// <summary>Sums up the results of all machines in one sentence, which names the worst one.</summary>
    public static Survival Survey(IEnumerable<MachineLoss> all, long atMs)
    {
        var critical = all.Where(each => !each.IsSurvived).OrderByDescending(each => each.Outages)
            .ThenBy(each => each.Hostname, StringComparer.Ordinal).ToList();
        return new Survival
        {
            Survives = critical.Count == 0, AtMs = atMs,
            CriticalMachines = { critical.Take(MaxNamed).Select(each => each.Hostname) },
            Summary = critical is [var worst, ..] ? worst.Describe(critical.Count - 1)
                : "the cluster survives the loss of any single machine",
        };
    }

    private string Describe(int others) => $"without {Hostname}, {Summary} (`orc doctor --without {Hostname}`)"
        + (others == 0 ? "" : $"; {ForecastText.Count(others, "other machine")} must not fail either");
}
