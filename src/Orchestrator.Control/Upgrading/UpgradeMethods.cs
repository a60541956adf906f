using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Upgrading;

namespace Orchestrator.Control.Upgrading;

/// <summary>The methods for <c>orc upgrade</c>.</summary>
internal static class UpgradeMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, MachineUpgrade upgrade)
    {
        new ReleasesEndpoint(upgrade).Bind(api);
        new UpgradesEndpoint(upgrade, new MachineCalls(parts.Store, parts.Leader, upgrade, parts.Identity)).Bind(api);
    }
}
