using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Gives the secrets and configs of each service the order that they have now. The order has no meaning, but
/// another one would replace the replicas.</summary>
public static class SecretOrder
{
    public static void Keep(ClusterState state, StackSpec stack)
    {
        foreach (var service in stack.Services.Where(service => service.Container.Secrets.Count > 1))
            if (state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, service.Name)) is { } present)
            {
                var targets = present.Spec.Container.Secrets.Select(mount => mount.Target).ToList();
                var ordered = service.Container.Secrets.OrderBy(mount => targets.IndexOf(mount.Target)).ToList();
                service.Container.Secrets.Clear();
                service.Container.Secrets.Add(ordered);
            }
    }
}
