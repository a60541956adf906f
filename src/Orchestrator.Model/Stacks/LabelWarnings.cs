using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Warns of an edit of Traefik's labels that no route follows. An exported file has both the labels and the
/// routes that were made of them.</summary>
public static class LabelWarnings
{
    public static IEnumerable<string> Of(ClusterState state, StackSpec spec) =>
        from service in spec.Services
        let known = state.Services.GetValueOrDefault(ServiceIds.Of(spec.Name, service.Name))?.Spec
        where known is { Http.Count: > 0 } && known.Http.Equals(service.Http)
        where LabelsOf(service) is { Count: > 0 } labels && !labels.SetEquals(LabelsOf(known))
        select $"service {service.Name}: its Traefik labels change, but its routes stay as they are; if the service "
            + "has x-orc-http, change that, or remove it and write `x-orc-traefik: routes` at the top level";

    private static HashSet<KeyValuePair<string, string>> LabelsOf(ServiceSpec service) =>
    [
        .. service.Labels.Concat(service.Container.Labels)
            .Where(label => label.Key.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase)),
    ];
}
