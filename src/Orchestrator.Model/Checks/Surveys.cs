using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Words the question to a node about its files.</summary>
public static class Surveys
{
    public static ExaminePathsRequest RequestFor(ClusterState state, Node node, IEnumerable<string> names)
    {
        var request = new ExaminePathsRequest { Surveyed = { names } };
        // A move or a restore keeps the old dates of its files, so these do not tell whether a service has written.
        foreach (var name in request.Surveyed)
            if (state.Volumes.GetValueOrDefault(name)?.On(node.Id) is { Arrival: "", CreatedMs: > 0 } copy)
                request.MountedMs[name] = copy.CreatedMs;
        return request;
    }
}
