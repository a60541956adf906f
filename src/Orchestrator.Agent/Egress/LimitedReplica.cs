using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Model.Egress;

namespace Orchestrator.Agent.Egress;

/// <summary>A replica of this node that has at least one egress list.</summary>
internal sealed class LimitedReplica(Assignment replica, Attachment attachment)
{
    public string Id { get; } = replica.ReplicaId;

    public string ServiceId { get; } = replica.ServiceId;

    /// <summary>The start of the names of its chains and sets.</summary>
    public string Key { get; } = EgressRules.NameOf("replica", replica.ReplicaId);

    public Attachment Attachment { get; } = attachment;

    public IReadOnlyList<IReadOnlyList<EgressEntry>> Lists { get; private set; } = ListsOf(replica.Spec);

    /// <summary>True from a change that allows less, until the connections that it forbids have ended.</summary>
    public bool HasStaleConnections { get; set; }

    /// <summary>The networks whose members it reaches. That of the machine has the build steps of all stacks.</summary>
    public IEnumerable<string> NetworkIds => Attachment.Addresses.Keys.Where(id => id != MachineNetwork.Id);

    /// <summary>The machine's ends of its veth pairs.</summary>
    public IEnumerable<string> Links => Attachment.Addresses.Keys.Select(network => Addressing.Veth(Id, network));

    public ResolvedAddresses Resolved { get; } = new ResolvedAddresses();

    /// <summary>The last value of its counter in the kernel, or null if this agent has not made the counter.</summary>
    public ulong? CountedPackets { get; set; }

    /// <summary>Returns the ports that all lists allow for a name, where 0 stands for all ports.</summary>
    public IReadOnlyList<int> PortsOf(string name)
    {
        var each = Lists.Select(list => list.Where(e => e.Matches(name)).Select(e => e.Port).ToHashSet()).ToList();
        bool IsInAll(int port) => each.TrueForAll(ports => ports.Contains(0) || ports.Contains(port));
        return [.. each.SelectMany(ports => ports).Distinct().Where(IsInAll)];
    }

    public IReadOnlyList<Destination> DestinationsOf(string name, IEnumerable<IPAddress> addresses)
    {
        var ports = PortsOf(name);
        return [.. addresses.SelectMany(address => ports.Select(port => new Destination(address, port)))
            .Take(ResolvedAddresses.MostOfOneAnswer)];
    }

    public bool HasListsOf(ServiceSpec spec) => !HasStaleConnections && AreEqual(Lists, ListsOf(spec));

    public void TakeLists(ServiceSpec spec)
    {
        var (before, after) = (Lists, ListsOf(spec));
        if (AreEqual(before, after))
            return;
        var allowsLess = !after.All(list => before.Any(old => old.All(entry => list.Any(e => e.Covers(entry)))));
        (Lists, HasStaleConnections) = (after, HasStaleConnections || allowsLess);
        Resolved.Review(PortsOf, keepsUnnamed: !allowsLess);
    }

    /// <summary>Returns whether a connection to an outside address may go on. Its name may have expired since.
    /// </summary>
    public bool MayKeep(Destination destination)
    {
        var wanted = new EgressEntry(null, AddressBlock.Of(destination.Address.GetAddressBytes()), destination.Port);
        return Resolved.HasOpened(destination) || Lists.All(list => list.Any(entry => entry.Covers(wanted)));
    }

    private static IReadOnlyList<IReadOnlyList<EgressEntry>> ListsOf(ServiceSpec spec) =>
        [.. EgressLists.Of(spec).Select(EgressLists.Entries)];

    private static bool AreEqual(
        IReadOnlyList<IReadOnlyList<EgressEntry>> one, IReadOnlyList<IReadOnlyList<EgressEntry>> other) =>
        one.Count == other.Count && one.Zip(other).All(pair => pair.First.SequenceEqual(pair.Second));
}
