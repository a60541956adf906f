using System.Net;
using System.Security.Cryptography;
using Orchestrator.Engine.Networks;

namespace Orchestrator.Agent.Endpoints;

/// <summary>A client of the DNS server. Networks has the ids of the networks whose names it may look up. MayLeave is
/// true if it may also look up names outside the cluster. If services of several stacks have the same name, it gets
/// that of its own stack.</summary>
public sealed record DnsAsker(IReadOnlyList<string> Networks, bool MayLeave, string Stack = "")
{
    /// <summary>Converts the addresses of services on this node's networks from IPv4 to IPv6, for queries of type
    /// AAAA.</summary>
    public Ipv6Map Ipv6 { get; init; } = new([]);

    /// <summary>The client, if it is a replica.</summary>
    public AskingReplica? Replica { get; init; }

    /// <summary>The names of other containers, by the client's own names for them in lower case.</summary>
    public IReadOnlyDictionary<string, string>? Links { get; init; }
}

/// <summary>Says what to do with a packet: send an answer, ask an upstream server, or ignore it.</summary>
public abstract record DnsDecision
{
    private DnsDecision()
    {
    }

    public sealed record Reply(byte[] Message) : DnsDecision;

    public sealed record Forward(DnsQuery Query) : DnsDecision;

    public sealed record Ignore : DnsDecision;
}

/// <summary>Decides how to handle a DNS packet. It only computes the decision, and the caller sends the packets. It
/// never throws.</summary>
public static class DnsResolver
{
    // Addresses of replicas have a TTL of 0, because a client that caches such an address may use it after the replica
    // is gone.
    private const int VirtualIpTtlSeconds = 5, ReplicaTtlSeconds = 0;

    /// <summary>Decides what to do with a packet of a client. An answer has at most <paramref name="limit"/> bytes.
    /// Null means the size that the client accepts by UDP.</summary>
    public static DnsDecision Decide(DnsZone zone, DnsAsker asker, ReadOnlySpan<byte> packet, int? limit = null)
    {
        if (DnsMessage.ParseQuery(packet) is not { } query)
            return new DnsDecision.Ignore();
        if (query.Opcode != 0)
            return Refuse(query, DnsCode.NotImplemented);
        if (query.Class == DnsMessage.ClassInternet && Known(zone, asker, query, limit ?? query.PayloadSize) is { } answer)
            return new DnsDecision.Reply(answer);
        var ours = query.Name.StartsWith("tasks.", StringComparison.Ordinal);
        return asker.MayLeave && !ours ? new DnsDecision.Forward(query) : Refuse(query, DnsCode.NameError);
    }

    private static DnsDecision.Reply Refuse(DnsQuery query, DnsCode code) => new(DnsMessage.Refusal(query, code));

    private static byte[]? Known(DnsZone zone, DnsAsker asker, DnsQuery query, int limit)
    {
        if (query.Type == DnsMessage.TypePtr && DnsMessage.ParseReverse(query.Name) is { } address)
            return zone.Find(asker.Ipv6.ToIpv4(address) ?? address, asker.Networks) is { } name ? DnsMessage.PointerAnswer(query, name, VirtualIpTtlSeconds) : null;
        if (query.Name.StartsWith('_') && zone.FindPlaces(query.Name, asker.Networks, asker.Stack) is { } places)
            return query.Type is DnsMessage.TypeSrv or DnsMessage.TypeAny ? Places(query, places, limit) : DnsMessage.Refusal(query, DnsCode.NoError);
        var wanted = asker.Links?.GetValueOrDefault(query.Name) ?? query.Name;
        if (zone.Find(wanted, asker.Networks, out var lasting, asker.Stack, asker.Replica) is not { } found)
            return OwnRoute(zone, asker, query, limit);
        // The name exists, but it has no records of this type. Answer "no such data", because clients would take "no
        // such name" to mean that the name has no address either.
        if (query.Type is not (DnsMessage.TypeA or DnsMessage.TypeAaaa or DnsMessage.TypeAny))
            return DnsMessage.Refusal(query, DnsCode.NoError);
        var addresses = query.Type == DnsMessage.TypeAaaa ? [.. found.Select(asker.Ipv6.ToIpv6).OfType<IPAddress>()] : found.ToArray();
        RandomNumberGenerator.Shuffle<IPAddress>(addresses);
        return DnsMessage.Answer(query, DnsCode.NoError, addresses, lasting ? VirtualIpTtlSeconds : ReplicaTtlSeconds, limit);
    }

    // Other records of a public host, such as those for mail, come from outside.
    private static byte[]? OwnRoute(DnsZone zone, DnsAsker asker, DnsQuery query, int limit)
    {
        if (query.Type is not (DnsMessage.TypeA or DnsMessage.TypeAaaa or DnsMessage.TypeAny)
            || !zone.Hosts.LeadsInside(asker.Stack, query.Name))
            return null;
        IPAddress[] addresses = query.Type == DnsMessage.TypeAaaa ? [] : [RouteHosts.InnerAddress];
        return DnsMessage.Answer(query, DnsCode.NoError, addresses, VirtualIpTtlSeconds, limit);
    }

    private static byte[] Places(DnsQuery query, IEnumerable<ServicePlace> places, int limit)
    {
        var shuffled = places.ToArray();
        RandomNumberGenerator.Shuffle<ServicePlace>(shuffled);
        return DnsMessage.PlacesAnswer(query, shuffled, ReplicaTtlSeconds, limit);
    }
}
