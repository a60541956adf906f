using System.Globalization;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Validation;

/// <summary>Rules for a stack's spec that do not depend on the cluster.</summary>
public static class SpecRules
{
    public const int ServicesMax = 1000;

    public static IReadOnlyList<string> Check(StackSpec spec)
    {
        if (spec.Services.Count > ServicesMax)
            return [string.Create(CultureInfo.InvariantCulture, $"stack {spec.Name}: it has {spec.Services.Count} services; it may have up to {ServicesMax}")];
        var errors = new List<string>();
        if (!PreviewNames.IsStack(spec.Name))
            errors.Add($"stack: name is '{spec.Name}'; it must be {Names.Accepted}");
        if (!DefaultKeys.IsSet(spec.Defaults))
            errors.Add($"stack: {DefaultKeys.Key} is '{ShortText.Of(spec.Defaults, 20)}'; it must be 2027 or none");
        CheckNames(errors, "service", spec.Services.Select(s => s.Name), Names.ServiceError);
        CheckNames(errors, "network", spec.Networks.Select(n => n.Name), Names.ResourceError);
        CheckNames(errors, "volume", spec.Volumes.Select(v => v.Name), Names.ResourceError);
        foreach (var volume in spec.Volumes)
            if (Names.IsSlotOf(volume.Name, out var other) && spec.Volumes.Any(v => v.Name == other))
                errors.Add(
                    $"volume {volume.Name}: a replica of a service with volume {other} may need this name for a volume "
                    + "of its own; choose another name");
        errors.AddRange(NetworkCheck.Of(spec));
        foreach (var service in spec.Services)
            new ServiceRules(spec, service, errors).Check();
        errors.AddRange(SecretRules.Errors(spec));
        errors.AddRange(DependencyCycles.Find(spec, "depends_on", s => s.DependsOn.Select(d => d.Service)));
        errors.AddRange(DependencyCycles.Find(spec, "x-orc-affinity", PlacementCheck.NeededBeside));
        errors.AddRange(PortClashes(spec));
        errors.AddRange(RouteClashes(spec));
        return errors;
    }

    // Checks that all names are valid and different. Names that differ only in upper and lower case are the same,
    // because DNS treats Web and web as the same name.
    private static void CheckNames(List<string> errors, string kind, IEnumerable<string> names, Func<string, string?> errorOf)
    {
        var all = names.ToList();
        foreach (var name in all)
            if (errorOf(name) is { } error)
                errors.Add($"{kind} '{name}' has a bad name; {error}");
        if (all.Count < 2)
            return;
        foreach (var twice in all.CountBy(n => n, StringComparer.OrdinalIgnoreCase).Where(c => c.Value > 1))
            errors.Add($"{kind} {twice.Key}: there are {twice.Value} of this name; names must differ in more than case");
    }

    private static IEnumerable<string> RouteClashes(StackSpec spec)
    {
        var concerned = spec.Services.Any(s => s.Http.Count > 0) ? spec.Services.Where(s => s.Http.Count + s.Ports.Count > 0).ToList() : [];
        for (var i = 0; i < concerned.Count; i++)
            foreach (var other in concerned.Take(i + 1))
                if (HttpRoutes.Clash(concerned[i], other, $"service {other.Name}") is { } clash)
                    yield return $"service {concerned[i].Name}: {clash}";
    }

    private static IEnumerable<string> PortClashes(StackSpec spec)
    {
        var seen = new Dictionary<int, List<(ServiceSpec Service, PortSpec Port)>>();
        foreach (var service in spec.Services)
            foreach (var port in service.Ports.Where(port => port.Published != 0))
            {
                if (!seen.TryGetValue(port.Published, out var same))
                    seen[port.Published] = same = [];
                if (same.Find(s => Ports.Clash(s.Port, port, s.Service == service)) is { Service: { } holder })
                    yield return string.Create(CultureInfo.InvariantCulture,
                        $"service {service.Name}: port {Ports.Name(port)} is already published by service {holder.Name}; publish another port");
                same.Add((service, port));
            }
    }
}
