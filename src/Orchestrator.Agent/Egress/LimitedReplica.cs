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

    public IReadOnlyList<IReadOnlyList<EgressEntry>> Lists { get; } =
        [.. EgressLists.Of(replica.Spec).Select(EgressLists.Entries)];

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
}
