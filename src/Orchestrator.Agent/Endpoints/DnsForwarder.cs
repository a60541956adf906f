namespace Orchestrator.Agent.Endpoints;

/// <summary>Answers a container's question for a name outside the cluster.</summary>
/// <param name="query">The question.</param>
/// <param name="ask">Sends a packet to the container's name servers, and returns their answer.</param>
public delegate Task<byte[]> DnsForwarder(DnsQuery query, Func<byte[], Task<byte[]>> ask);
