namespace Orchestrator.Model.Stacks;

/// <summary>Reads the labels of a service that are meant for Traefik.</summary>
internal static class TraefikLabels
{
    public const string Middlewares = "traefik.http.middlewares.";

    public static bool HaveEqualMiddlewares(ServiceSpec one, ServiceSpec other) => LabelsOf(one)
        .Except(LabelsOf(other)).All(label => !label.Key.StartsWith(Middlewares, StringComparison.OrdinalIgnoreCase));

    public static HashSet<KeyValuePair<string, string>> LabelsOf(ServiceSpec service) =>
    [
        .. service.Labels.Concat(service.Container.Labels)
            .Where(label => label.Key.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase)),
    ];
}
