using Orchestrator.Model.State;

namespace Orchestrator.Model.Reporting;

/// <summary>Limits a node's report about sleep to the services that can sleep.</summary>
public static class SleepCheck
{
    public static SleepReport Check(ClusterState state, SleepReport report)
    {
        bool CanSleep(string id) => state.Services.GetValueOrDefault(id)?.Sleep is not null;
        return new SleepReport
        {
            Idle = { report.Idle.Where(entry => CanSleep(entry.Key)).ToDictionary() },
            Wanted = { report.Wanted.Where(CanSleep).Distinct() },
        };
    }
}
