using System.Net;

namespace Orchestrator.Agent.Endpoints;

/// <summary>A replica that asks the DNS server.</summary>
/// <param name="Id">The id of the replica.</param>
/// <param name="ServiceId">The id of its service.</param>
/// <param name="Addresses">Its addresses, by network id.</param>
public sealed record AskingReplica(string Id, string ServiceId, IReadOnlyDictionary<string, IPAddress> Addresses);
