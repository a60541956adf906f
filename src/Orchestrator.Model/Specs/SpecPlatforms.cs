namespace Orchestrator.Model.Specs;

/// <summary>Decides which processors run the image of a service. An empty list of platforms excludes no node.</summary>
public static class SpecPlatforms
{
    private const int PlatformsMost = 32, TextMost = 40;

    /// <summary>The platforms for which agents exist.</summary>
    public static IReadOnlyList<string> OfWorkers { get; } = ["linux/amd64", "linux/arm64"];

    /// <summary>Returns the platforms in the form of a spec: sorted, and without variants and attestations.</summary>
    public static IReadOnlyList<string> Normalize(IEnumerable<string> platforms)
    {
        var known = platforms.Select(Shorten).OfType<string>().Distinct().Order(StringComparer.Ordinal).ToList();
        return known.Count <= PlatformsMost ? known : [];
    }

    /// <summary>Returns a platform such as "linux/amd64", or null if the node has not reported one.</summary>
    public static string? Of(Node node) => Shorten($"{node.Description?.Os}/{node.Description?.Architecture}");

    /// <summary>Returns the platforms that the nodes have, each once.</summary>
    public static IReadOnlyList<string> Of(IEnumerable<Node> nodes) => Normalize(nodes.Select(Of).OfType<string>());

    /// <summary>Returns whether a node can run the service's image.</summary>
    public static bool RunsImage(ServiceSpec spec, Node node) =>
        spec.ImagePlatforms.Count == 0 || Of(node) is not { } own || RunsImage(spec, own);

    /// <summary>Returns whether a node can run the images of the service's sidecars and owners.</summary>
    internal static bool RunsPartners(ServiceSpec spec, Node node) =>
        spec.PartnerPlatforms.Count == 0 || Of(node) is not { } own || spec.PartnerPlatforms.Contains(own);

    /// <summary>As in Docker Swarm, arm64 runs images for arm, but amd64 gets none for 386. A service can ask for the
    /// latter by its key <c>platform</c>.</summary>
    internal static bool RunsImage(ServiceSpec spec, string node) =>
        spec.ImagePlatforms.Count == 0 || spec.ImagePlatforms.Contains(node)
        || (node == "linux/arm64" && spec.ImagePlatforms.Contains("linux/arm"))
        || (node == "linux/amd64" && spec.Platform.Length > 0 && spec.ImagePlatforms.Contains("linux/386"));

    /// <summary>Returns the spec as a release would have stored it that records no platforms.</summary>
    internal static ServiceSpec Without(ServiceSpec spec)
    {
        if (spec is { ImagePlatforms.Count: 0, PartnerPlatforms.Count: 0 })
            return spec;
        var bare = spec.Clone();
        Clear(bare);
        return bare;
    }

    public static void Clear(ServiceSpec spec)
    {
        spec.ImagePlatforms.Clear();
        spec.PartnerPlatforms.Clear();
    }

    /// <summary>Returns a text such as "only for linux/arm64".</summary>
    internal static string Describe(IEnumerable<string> platforms) => $"only for {string.Join(", ", platforms)}";

    // The texts come from registries and nodes, and end up in messages.
    private static string? Shorten(string platform) =>
        platform.Split('/') is [var os, var architecture, ..] && IsName(os) && IsName(architecture)
            ? $"{os}/{Platform.Architecture(architecture)}".ToLowerInvariant() : null;

    private static bool IsName(string text) => text is { Length: > 0 and <= TextMost } and not "unknown"
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');
}
