using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>A node that shall fetch an image counts as if it had the image already.</summary>
internal sealed class AskedCountsAsCopied : Rules
{
    public override (ClusterState State, ChangeResult Result) Apply(
        ClusterState state, Change change, ulong revision, ulong term, string server)
    {
        var copied = change.Operations.Select(o => o.SetCopies).OfType<SetCopies>()
            .SelectMany(s => s.Ask.Select(id => ReportOf(id, s.Digest))).ToList();
        if (copied.Count == 0)
            return base.Apply(state, change, revision, term, server);
        var longer = change.Clone();
        longer.Operations.Add(copied);
        return base.Apply(state, longer, revision, term, server);
    }

    private static Operation ReportOf(string nodeId, string digest) =>
        ObservedReports.OperationOf(nodeId, new KeptManifestReport { Digest = digest });
}
