using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Holds the nodes, stacks and volumes of the cluster, against which a move is checked.</summary>
internal sealed record ClusterFacts(
    Cluster? Cluster, IReadOnlyList<Node> Nodes, IReadOnlyList<StackSpec> Stacks, IReadOnlyList<ClusterVolume> Volumes);
