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

    public EgressAccess Access => new EgressAccess(Lists);

    public bool HasInternet => Lists.Any(list => list.Any(entry => entry.IsInternet));

    public IReadOnlyList<Destination> DestinationsOf(string name, IEnumerable<IPAddress> addresses) =>
    [
        .. addresses.SelectMany(address => PortsOf(name, address).Select(port => new Destination(address, port)))
            .Take(ResolvedAddresses.MostOfOneAnswer),
    ];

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
    public bool MayKeep(Destination destination, bool isInner) => Resolved.HasOpened(destination)
        || Access.Allows(AddressBlock.Of(destination.Address.GetAddressBytes()), destination.Port, isInner);

    private IReadOnlyList<int> PortsOf(string name, IPAddress address) =>
        Access.PortsOf(name, AddressBlock.Of(address.GetAddressBytes()));

    private static IReadOnlyList<IReadOnlyList<EgressEntry>> ListsOf(ServiceSpec spec) =>
        [.. EgressLists.Of(spec).Select(EgressLists.Entries)];

    private static bool AreEqual(
        IReadOnlyList<IReadOnlyList<EgressEntry>> one, IReadOnlyList<IReadOnlyList<EgressEntry>> other) =>
        one.Count == other.Count && one.Zip(other).All(pair => pair.First.SequenceEqual(pair.Second));
}
