using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Leading;

/// <summary>The parts of a server that all subjects of the API use.</summary>
internal sealed record ServerParts(
    ReplicatedStore Store, Proposals Proposals, Leader Leader, HeldKey HeldKey, Identity Identity, TimeProvider Time)
{
    public DataKey Key() => HeldKey.For(Store.State.Cluster);
}
