using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Gives risks their ids, and words them for people.</summary>
public static class FindingText
{
    private const int IdLength = 8;

    /// <param name="way">Says how the caller accepts an id, such as "add --accept 0a1b2c3d".</param>
    public static string Describe(this Risk risk, string way) =>
        $"{risk.Problem}; {risk.Remedy}; to go on anyway, {way}";

    /// <param name="detail">Tells this risk from others of the same data, so that one consent does not cover both.
    /// </param>
    internal static Risk Identify(this Risk risk, string detail)
    {
        var text = $"{(int)risk.Kind}\n{risk.Stack}\n{risk.Service}\n{risk.Data}\n{detail}";
        return new Risk(risk) { Id = DataIdentities.Hash(text)[..IdLength] };
    }

    internal static string HostnameOf(ClusterState state, VolumeCopy copy) =>
        state.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? copy.RemovedNode;
}
