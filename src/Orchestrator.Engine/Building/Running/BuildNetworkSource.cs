namespace Orchestrator.Engine.Building.Running;

/// <summary>Gives a container of a RUN step a network. The agent provides this function, because the engine does not
/// know the cluster's networks.</summary>
/// <param name="container">The id of the container.</param>
/// <param name="network">"none", "host" or the name of a network; empty: the default one.</param>
/// <param name="hosts">Further entries for /etc/hosts, as HOST=ADDRESS.</param>
/// <param name="egress">The only destinations that the container may reach; null: all.</param>
/// <param name="cancellation">Ends the waiting for an address.</param>
public delegate Task<BuildNetwork> BuildNetworkSource(
    string container, string network, IReadOnlyList<string> hosts, IReadOnlyList<string>? egress,
    CancellationToken cancellation);
