using Orchestrator.Model.Findings;
using Orchestrator.Model.State;
using static Orchestrator.Model.Stacks.TraefikLabels;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the edits of Traefik's labels that no route follows. An exported file has both the labels and the
/// routes that were made of them.</summary>
public static class LabelChecks
{
    public static IEnumerable<ChangeFinding> Of(ClusterState state, StackSpec spec) =>
        OfEditedLabels(state, spec).Concat(OfLostRoutes(state, spec));

    private static IEnumerable<ChangeFinding> OfLostRoutes(ClusterState state, StackSpec spec) =>
        from service in spec.Services.Where(each => each.Http.Count == 0)
        let known = state.Services.GetValueOrDefault(ServiceIds.Of(spec.Name, service.Name))?.Spec
        where known is { Http.Count: > 0 } && LabelsOf(service) is { Count: > 0 } now && now.SetEquals(LabelsOf(known))
        select new ChangeFinding(
            FindingKind.Routes, service.Name,
            $"service {service.Name} loses its routes, although its Traefik labels stay",
            "they make routes only with `x-orc-traefik: routes`, or after `orc cluster set traefik-labels=routes`");

    private static IEnumerable<ChangeFinding> OfEditedLabels(ClusterState state, StackSpec spec) =>
        from service in spec.Services
        let known = state.Services.GetValueOrDefault(ServiceIds.Of(spec.Name, service.Name))?.Spec
        where known is { Http.Count: > 0 } && known.Http.Equals(service.Http)
        where LabelsOf(service) is { Count: > 0 } labels && !labels.SetEquals(LabelsOf(known))
        select new ChangeFinding(
            FindingKind.Routes, service.Name,
            $"service {service.Name}: its Traefik labels change, but its routes stay as they are",
            "if the service has x-orc-http, change that, or remove it and write `x-orc-traefik: routes` at the top "
            + "level");

    /// <summary>Refuses a part that changes a middleware from which other services have their routes.</summary>
    public static IEnumerable<ChangeFinding> OfSharedMiddlewares(ClusterState state, StackSpec part) =>
        (from service in part.Services
         let known = state.Services.GetValueOrDefault(ServiceIds.Of(part.Name, service.Name))?.Spec
         where known is not null
         from label in LabelsOf(service).Except(LabelsOf(known))
         where label.Key.StartsWith(Middlewares, StringComparison.OrdinalIgnoreCase)
         let name = label.Key[Middlewares.Length..].Split('.')[0]
         from other in state.Services.Values
         where other.Stack == part.Name && other.Name != service.Name && Borrows(other.Spec, name)
         select new ChangeFinding(
             FindingKind.SharedMiddleware, name,
             $"service {other.Name} also uses the middleware {name}, and would keep its old settings",
             "change it with `orc apply`")).Take(1);

    private static bool Borrows(ServiceSpec service, string middleware) => service.Http.Count > 0
        && LabelsOf(service).Where(label => label.Key.EndsWith(".middlewares", StringComparison.OrdinalIgnoreCase))
            .SelectMany(label => label.Value.Split([',', '@'], StringSplitOptions.TrimEntries)).Contains(middleware)
        && !LabelsOf(service).Any(
            label => label.Key.StartsWith($"{Middlewares}{middleware}.", StringComparison.OrdinalIgnoreCase));
}
