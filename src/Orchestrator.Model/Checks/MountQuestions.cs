using Orchestrator.Model.Findings;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Words the open questions on files that replicas may leave behind.</summary>
internal static class MountQuestions
{
    private const long WeekMs = 7 * 24 * 60 * 60 * 1000;

    /// <summary>Returns null if the question is of another kind, or is no longer true.</summary>
    public static Finding? Find(ClusterState state, Service? service, OpenQuestion question, long nowMs)
    {
        if (service is null || question.Kind != FindingKind.UntiedData.Name)
            return null;
        var isRecent = nowMs - question.AtMs < WeekMs;
        return question.NodeId.Length == 0 ? OfUntied(service, question.Subject, isRecent)
            : isRecent ? OfReturn(state, service, question) : null;
    }

    // No later command says that the key was meant, so only the question of a database stays.
    private static Finding? OfUntied(Service service, string volume, bool isRecent)
    {
        var mount = UntiedMount.Of(service.Stack, service.Spec).Find(each => each.Data.Volume == volume);
        return mount is null || !(isRecent || mount.IsDatabase) ? null : new Finding
        {
            Problem = $"{service.Id} may start without its files in {mount.Data.Describe()}",
            Remedy = $"remove {mount.Key} if other nodes are missing these files, and they must be kept",
        };
    }

    private static Finding? OfReturn(ClusterState state, Service service, OpenQuestion question) =>
        state.Nodes.GetValueOrDefault(question.NodeId) is not { } node ? null : new Finding
        {
            Problem = $"{service.Id} has returned to its earlier files in {MountedData.Describe(question.Subject)}",
            Remedy = $"check whether it needs those that it has written on {node.Hostname} in between",
        };
}
