using Orchestrator.Model.Findings;
using Orchestrator.Model.State;
using static Orchestrator.Model.Stacks.TraefikLabels;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the edits of Traefik's labels that no route follows. An exported file has both the labels and the
/// routes that were made of them.</summary>
internal static class LabelChecks
{
    private const string Enable = "traefik.enable";

    public static IEnumerable<ChangeFinding> Of(StackChange stack, ChangeFacts facts) =>
        from service in stack.Put is null || stack.IsReturn ? [] : stack.Services
        where service.Before?.Spec.Http.Count > 0 && LabelsOf(service.After).Count > 0
        let finding = Find(stack, service.Before!.Spec, service.After, facts.IgnoredLabels.Contains(service.After.Name))
        where finding is not null
        select finding.Identify("labels");

    private static ChangeFinding? Find(StackChange stack, ServiceSpec known, ServiceSpec next, bool hasOwnRoutes)
    {
        ChangeFinding Create(FindingKind kind, string problem, string remedy) =>
            stack.Create(kind, next.Name, next.Name, $"service {next.Name} {problem}", remedy);
        var isEdited = !LabelsOf(next).SetEquals(LabelsOf(known));
        if (next.Http.Count == 0 && !isEdited)
            return Create(
                FindingKind.IgnoredLabels, "loses its routes, although its Traefik labels stay",
                "they make routes only with `x-orc-traefik: routes`, or after `orc cluster set traefik-labels=routes`");
        if (hasOwnRoutes && isEdited && known.Http.Equals(next.Http))
            return Create(
                FindingKind.IgnoredLabels, "gets other Traefik labels, but its routes stay as they are",
                "change its x-orc-http, or remove that and write `x-orc-traefik: routes` at the top level");
        return hasOwnRoutes || next.Http.Count == 0 || !HasEnable(known) || HasEnable(next) ? null : Create(
            FindingKind.OpenRoute, $"keeps its routes, although it loses the label {Enable}",
            $"write {Enable}=false to close them, or {Enable}=true to keep them");
    }

    private static bool HasEnable(ServiceSpec service) =>
        LabelsOf(service).Any(label => label.Key.Equals(Enable, StringComparison.OrdinalIgnoreCase));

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
