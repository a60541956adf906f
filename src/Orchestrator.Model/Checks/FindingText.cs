using Orchestrator.Model.Findings;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Gives findings their ids, and names their nodes.</summary>
public static class FindingText
{
    private const int IdLength = 8;

    /// <summary>Gives a risk its id. Scripts contain ids, so the hashed text never changes.</summary>
    /// <param name="detail">Tells this finding from others of the same data, so that one consent does not cover both.
    /// </param>
    public static ChangeFinding Identify(this ChangeFinding finding, string detail)
    {
        var text = $"{(int)finding.Kind.Reported}\n{finding.Stack}\n{finding.Service}\n{finding.Subject}\n{detail}";
        return finding.Weight == FindingWeight.Note ? finding
            : finding with { Id = DataIdentities.Hash(text)[..IdLength] };
    }

    public static string HostnameOf(ClusterState state, VolumeCopy copy) =>
        state.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? copy.RemovedNode;
}
