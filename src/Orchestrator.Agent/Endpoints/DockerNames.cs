using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Model;

namespace Orchestrator.Agent.Endpoints;

/// <summary>The names that Docker Compose and Swarm give to services and containers.</summary>
internal static partial class DockerNames
{
    private const int ShortId = 12;

    /// <summary>Returns Swarm's name of a service, such as shop_web.</summary>
    public static string OfService(ServiceEndpoint service) => $"{service.Stack}_{service.Name}";

    public static string HostnameOf(Backend replica) => replica.Hostname.Length > 0
        ? replica.Hostname.ToLowerInvariant() : replica.ReplicaId[..Math.Min(ShortId, replica.ReplicaId.Length)];

    /// <summary>Returns the keys that <see cref="ParseContainer"/> finds in the names of a service's containers. They
    /// end with a dot, so that no name equals them.</summary>
    public static string[] KeysOfContainers(ServiceEndpoint service) =>
        [$"{service.Stack}-{service.Name}.", $"{OfService(service)}."];

    /// <summary>Parses shop-web-1, shop_web_1 and shop_web.1.ID. Returns null for other names.</summary>
    public static (string Key, int Slot)? ParseContainer(string name) =>
        Container().Match(name) is { Success: true, Groups: var parts }
            ? ($"{parts["service"].Value}.", int.Parse(parts["slot"].ValueSpan, CultureInfo.InvariantCulture)) : null;

    /// <summary>Returns "web" for web.shop_default in this network, and null for names with another end.</summary>
    /// <remarks>A preview also knows its networks by their names in the parent.</remarks>
    public static string? WithoutNetwork(string name, string network, string stack) => WithoutNetwork(name, network)
        ?? (PreviewNames.ParentOf(stack) is { } parent && network.StartsWith(stack, StringComparison.Ordinal)
            ? WithoutNetwork(name, parent + network[stack.Length..]) : null);

    private static string? WithoutNetwork(string name, string network) =>
        name.EndsWith($".{network}", StringComparison.OrdinalIgnoreCase) ? name[..^(network.Length + 1)] : null;

    [GeneratedRegex(@"^(?<service>.+)(?:[-_](?<slot>[0-9]{1,5})|\.(?<slot>[0-9]{1,5})\.[a-z0-9]{16})\z")]
    private static partial Regex Container();
}
