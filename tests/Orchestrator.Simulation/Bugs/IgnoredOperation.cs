using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The servers accept one kind of operation, but it has no effect.</summary>
internal abstract class IgnoredOperation(Operation.KindOneofCase kind) : Rules
{
    public override (ClusterState State, ChangeResult Result) Apply(
        ClusterState state, Change change, ulong revision, ulong term, string server)
    {
        var rest = change.Clone();
        rest.Operations.Clear();
        rest.Operations.AddRange(change.Operations.Where(operation => operation.KindCase != kind));
        return base.Apply(state, rest, revision, term, server);
    }
}
