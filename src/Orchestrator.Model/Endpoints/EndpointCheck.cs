namespace Orchestrator.Model.Endpoints;

/// <summary>Checks the fields that decide how clients reach a service.</summary>
internal static class EndpointCheck
{
    public static IEnumerable<string> Errors(StackSpec stack, ServiceSpec service)
    {
        foreach (var port in service.Ports.Where(p => p.Name.Length > 0 && !Names.IsGood(p.Name)))
            yield return $"port name '{port.Name}' cannot be in DNS; it must be {Names.Accepted}";
        if (service.Allow is not { } allow)
            yield break;
        if (service.NetworkMode.Length > 0)
            yield return $"x-orc-allow says who may call it, but its network mode is {service.NetworkMode}: rules of its networks do not reach it there";
        foreach (var name in allow.Services)
            if (stack.Services.FirstOrDefault(s => s.Name == name) is not { } caller)
                yield return $"x-orc-allow '{name}' is not defined; the stack's services are: {string.Join(", ", stack.Services.Select(s => s.Name))}";
            else if (!caller.Networks.Any(n => service.Networks.Any(own => own.Network == n.Network)))
                yield return $"x-orc-allow names {name}, which has no network in common with it; give them one, or leave it out";
    }
}
