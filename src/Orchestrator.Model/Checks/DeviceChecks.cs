using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>The scheduler does not know which nodes have a device file, so it also tries those without it.</summary>
public static class DeviceChecks
{
    private static readonly string[] OnEveryMachine = ["/dev/net/tun", "/dev/fuse", "/dev/null", "/dev/urandom"];

    public static IEnumerable<ChangeFinding> Of(ClusterState state, StackSpec stack) =>
        from spec in stack.Services
        where state.Nodes.Count > 1 && spec is { Mode: ServiceMode.Replicated, Constraints.Count: 0 }
        let device = spec.Container.Devices.FirstOrDefault(
            device => !OnEveryMachine.Contains(device.Source) && !GpuAsks.IsCdiName(device.Source))
        where device is not null
        select new ChangeFinding(
            FindingKind.Nodes, spec.Name,
            $"service {spec.Name}: its replicas are also tried on nodes without {device.Source}",
            "add a constraint for the nodes that have it");
}
