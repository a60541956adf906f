using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>What the cluster has at one moment.</summary>
internal sealed record ClusterFacts(
    Cluster? Cluster, IReadOnlyList<Node> Nodes, IReadOnlyList<StackSpec> Stacks, IReadOnlyList<ClusterVolume> Volumes);
