using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using static Orchestrator.Model.ServiceCondition;

namespace Orchestrator.Model.Doctor;

/// <summary>Judges a service by the checks that also find its problems, so that its condition agrees with its alert.
/// </summary>
public static class ServiceHealth
{
    /// <summary>Sets the condition, and the number of slots that serve.</summary>
    public static void Judge(ClusterState state, ServiceStatus status, long nowMs)
    {
        var service = status.Service;
        status.Serving = ServiceCounts.Serving(state, service);
        status.Condition = ServiceConditions.Of(state, status, nowMs) switch
        {
            ConditionRunning when status.Serving >= status.Asked => ConditionRunning,
            ConditionStopped when service.Stopped => ConditionStopped,
            (ConditionRemoving or ConditionFailing or ConditionFailed) and var certain => certain,
            var apparent => new ServiceCheck(state, service, nowMs).Correct(apparent),
        };
    }
}
