using System.Text.Json.Nodes;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Holds the mounts and the constraints by which a service finds its data in the cluster.</summary>
internal sealed class ServiceData
{
    /// <summary>The mounts that differ from Docker's, by their paths in the container.</summary>
    public Dictionary<string, JsonObject> Mounts { get; } = [];

    /// <summary>The only nodes that have its files. If it is empty, the cluster finds them by itself.</summary>
    public SortedSet<string> Nodes { get; } = new SortedSet<string>(StringComparer.Ordinal);

    public IEnumerable<string> Constraints => Nodes.Count == 0 ? []
        : [$"node.hostname {(Nodes.Count == 1 ? "==" : "in")} {string.Join(',', Nodes)}"];
}
