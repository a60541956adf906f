using Orchestrator.Compose.Fields;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

/// <summary>
/// Reads container_name. Several replicas cannot have the same container name, so the value becomes an additional DNS
/// name of the service.
/// </summary>
internal static class ContainerNameReader
{
    public static void Read(Field field, ServiceDraft service)
    {
        if (field.Text("a name") is not { } name)
            return;
        if (!Names.IsGood(name.Replace('.', '-')))
            field.Expected("a name of letters, digits, -, _ and .");
        else if (!service.Stack.ContainerNames.TryAdd(name, service.Spec.Name))
            field.Refuse(
                $"another service of this stack already has the container_name \"{name}\"; choose another name");
        else
            service.Stack.Afterwards(() => Name(field, name, service));
    }

    private static void Name(Field field, string name, ServiceDraft service)
    {
        var several = service.Spec.Mode == ServiceMode.Global ? "a global service's" : service.Spec.Replicas > 1 ? $"{service.Spec.Replicas}" : null;
        if (several is not null)
            field.RefuseKey(
                $"{several} replicas cannot share one name; leave `container_name` out: the replicas are called "
                + $"{service.Spec.Name}.1, {service.Spec.Name}.2 and so on, and other services reach them as "
                + $"{service.Spec.Name}");
        if (name == service.Spec.Name || several is not null)
            return;
        if (service.Stack.HasService(name))
            field.Refuse(
                $"\"{name}\" is also the name of a service, which other services reach by that name; choose another "
                + "name");
        if (service.Spec.NetworkMode is "host" or "none")
            field.Remark(
                $"has no effect: with network_mode: {service.Spec.NetworkMode} the container has no name in a network");
        if (service.Spec.Networks.Count == 0)
            return;
        field.Remark(
            $"the container is called {service.Spec.Name}.1; other services of its networks also reach it as {name}");
        foreach (var network in service.Spec.Networks.Where(n => !n.Aliases.Contains(name)))
            network.Aliases.Add(name);
    }
}
