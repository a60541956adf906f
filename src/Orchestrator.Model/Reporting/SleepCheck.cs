using Orchestrator.Model.State;

namespace Orchestrator.Model.Reporting;

/// <summary>Limits a node's report about sleep to the services that can sleep.</summary>
public static class SleepCheck
{
    private const int MaxDetailLength = 200;

    public static SleepReport Check(ClusterState state, SleepReport report)
    {
        bool CanSleep(string id) => state.Services.GetValueOrDefault(id)?.Sleep is not null;
        return new SleepReport
        {
            Idle = { report.Idle.Where(entry => CanSleep(entry.Key)).ToDictionary() },
            Wanted = { report.Wanted.Where(CanSleep).Distinct() },
            Uses = { report.Uses.Where(use => CanSleep(use.Key)).ToDictionary(use => use.Key, use => Cut(use.Value)) },
        };
    }

    private static SleepUse Cut(SleepUse use) =>
        new SleepUse { Kind = use.Kind, Detail = ShortText.Line(use.Detail, MaxDetailLength) };
}
