using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Finds images of the cluster's registry by references such as "node1:4602/shop/web:2".</summary>
public static class RegistryNames
{
    /// <summary>The port on which every node serves the cluster's registry.</summary>
    public const int Port = 4602;

    private const string NewestTag = "latest";

    private static readonly string s_port = FormattableString.Invariant($":{Port}");

    /// <summary>Returns the image that a reference names, or null if it names another registry.</summary>
    public static RegistryName? Find(ClusterState state, string reference)
    {
        var slash = reference.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || !IsHere(state, reference[..slash]))
            return null;
        var path = reference[(slash + 1)..];
        var at = path.IndexOf('@', StringComparison.Ordinal);
        var (name, digest) = at < 0 ? (path, "") : (path[..at], path[(at + 1)..]);
        var colon = name.IndexOf(':', StringComparison.Ordinal);
        var (repository, tag) = colon >= 0 ? (name[..colon], name[(colon + 1)..])
            : (name, digest.Length > 0 ? "" : NewestTag);
        return new(repository, tag, DigestOf(state, repository, tag, digest));
    }

    /// <summary>Returns when the tag got its digest, or 0.</summary>
    public static long FindPushMs(ClusterState state, RegistryName name) =>
        state.Registry.Repositories.GetValueOrDefault(name.Repository)?.Tags.GetValueOrDefault(name.Tag)?.ChangedMs
        ?? 0;

    // If a reference has a tag and a digest, the tag is ignored.
    private static string DigestOf(ClusterState state, string repository, string tag, string digest) =>
        state.Registry.Repositories.GetValueOrDefault(repository) is not { } known ? ""
        : digest.Length > 0 ? (known.Manifests.ContainsKey(digest) ? digest : "")
        : known.Tags.GetValueOrDefault(tag)?.Digest ?? "";

    private static bool IsHere(ClusterState state, string server)
    {
        if (!server.EndsWith(s_port, StringComparison.Ordinal))
            return false;
        var host = server[..^s_port.Length].Trim('[', ']');
        return host is "localhost" or "127.0.0.1" or "::1"
            || state.Nodes.Values.Any(node => HostsOf(node).Contains(host, StringComparer.OrdinalIgnoreCase));
    }

    /// <summary>Returns the names and addresses by which clients reach the registry on this node.</summary>
    public static IEnumerable<string> HostsOf(Node node) =>
        new[] { node.Hostname, node.Description?.Address ?? "" }.Concat(node.Description?.OwnAddresses ?? [])
            .Where(host => host.Length > 0).Distinct(StringComparer.OrdinalIgnoreCase);
}
