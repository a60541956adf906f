using System.Globalization;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>A rule that a node must pass to get a replica.</summary>
/// <param name="Explain">The text about a refused node, such as "lacks 512 MiB to reserve". It begins with a verb,
/// unless it is one of the states "not ready", "shutting down" and "drained".</param>
/// <param name="Accepts">Returns whether the node passes.</param>
internal sealed record Filter(string Explain, Func<Candidate, bool> Accepts)
{
    /// <summary>The network that has no free address on the refused nodes. It is empty if the filter refuses nodes for
    /// another reason.</summary>
    public string FullNetwork { get; init; } = "";

    public ReplicaReason Reason { get; init; } = ReplicaReason.NoNode;

    /// <summary>True if a refused node is only too full, so that another one could help.</summary>
    public bool LacksRoom { get; init; }

    /// <summary>Returns a change after which a refused node passes, or an empty text if none is known.</summary>
    public Func<Node, string> Remedy { get; init; } = _ => "";

    public static Filter Ready { get; } = new("not ready", c => c.Node.Answers());

    public static Filter NotDrained { get; } = new("drained", c => c.Node.Availability == Availability.Active);

    public static Filter StaysOn { get; } = new Filter("shutting down", c => !c.Node.IsShuttingDown());

    public static Filter HasNfs { get; } = new Filter(
        "has no NFS in the kernel, for which Ubuntu needs linux-modules-extra, and Red Hat needs kernel-modules",
        c => c.Node.Description.HasNfs)
    {
        Remedy = node => $"install that package on {node.Hostname}, and restart its agent",
    };

    /// <summary>Replaces <see cref="NotDrained"/> for a replica whose volumes are about to leave its node.</summary>
    public static Filter EvenIfDrained { get; } = new("", _ => true);

    /// <summary>The rest of a sentence whose subject is one refused node.</summary>
    public string Predicate => this == Ready || this == NotDrained || this == StaysOn ? $"is {Explain}" : Explain;

    /// <summary>Returns a sentence such as "2 nodes are drained".</summary>
    public static string Count(int nodes, string predicate) => (nodes, predicate.Split(' ', 2)) switch
    {
        (1, _) => $"1 node {predicate}",
        (_, ["is", var rest]) => Text($"{nodes} nodes are {rest}"),
        (_, ["has", var rest]) => Text($"{nodes} nodes have {rest}"),
        (_, ["does", var rest]) => Text($"{nodes} nodes do {rest}"),
        (_, [var verb, var rest]) => Text($"{nodes} nodes {verb.TrimEnd('s')} {rest}"),
        _ => Text($"{nodes} nodes {predicate}"),
    };

    /// <summary>Returns the filters of a spec. The first failing filter explains the refusal, so the most helpful ones
    /// come first.</summary>
    public static IReadOnlyList<Filter> Of(ServiceSpec spec, string stack = "")
    {
        var filters = new List<Filter> { Ready, NotDrained, StaysOn };
        if (spec.Platform.Length > 0)
            filters.Add(OfPlatform(spec.Platform));
        filters.AddRange(spec.Constraints.Select(OfConstraint));
        if (spec.ImagePlatforms.Count > 0)
            filters.Add(OfImage(spec));
        if (spec.PartnerPlatforms.Count > 0)
            filters.Add(OfPartners(spec));
        if (spec.HasSharedVolume())
            filters.Add(HasNfs);
        if (spec.Reservations is { NanoCpus: > 0 } cpus)
            filters.Add(OfCpus(cpus.NanoCpus));
        if (spec.Reservations is { MemoryBytes: > 0 } memory)
            filters.Add(OfMemory(memory.MemoryBytes));
        filters.AddRange((spec.Reservations?.Generic ?? []).Where(generic => generic.Key != GpuAsks.Resource)
            .OrderBy(g => g.Key, StringComparer.Ordinal).Select(g => OfGeneric(g.Key, g.Value)));
        filters.AddRange(GpuFilters.Of(spec, stack));
        filters.AddRange(Candidate.HostPortsOf(spec).Select(OfHostPort));
        return filters;
    }

    /// <summary>Refuses all nodes while the stack waits for its data, because a replica could begin with an empty
    /// volume.</summary>
    public static IEnumerable<Filter> OfRestore(ClusterState state, string serviceId) =>
        state.Cluster is { WaitingStacks: { Count: > 0 } waiting } && waiting.Contains(ServiceIds.StackOf(serviceId))
            ? [new Filter("must wait until `orc cluster restore` has brought the data back", _ => false)] : [];

    public static Filter OfPlatform(string platform) =>
        new Filter($"does not have the platform {platform}", c => Platform.Fits(platform, c.Node.Description));

    public static Filter OfConstraint(string text) =>
        Constraint.Parse(text) is { } constraint
            ? new($"does not meet the constraint {constraint}", c => constraint.Allows(c.Node, c.Cluster))
            : new($"cannot be matched with '{text}'", _ => false);

    public static Filter OfCpus(long nanoCpus) =>
        new Filter($"lacks {Amount.Cpus(nanoCpus)} to reserve", c => c.FreeNanoCpus >= nanoCpus) { LacksRoom = true };

    public static Filter OfMemory(long bytes) =>
        new Filter($"lacks {Amount.Bytes(bytes)} to reserve", c => c.FreeMemoryBytes >= bytes) { LacksRoom = true };

    public static Filter OfGeneric(string name, long amount) => new(Text($"lacks {amount} {name}"), c => c.FreeGeneric(name) >= amount);

    public static Filter OfHostPort(PortSpec port) =>
        new($"has port {Ports.Name(port)} taken", c => c.HasFreePort(port)) { LacksRoom = true };

    private static Filter OfImage(ServiceSpec spec) => new Filter(
        $"cannot run the image, which is {SpecPlatforms.Describe(spec.ImagePlatforms)}",
        c => SpecPlatforms.RunsImage(spec, c.Node))
    {
        Reason = ReplicaReason.NoPlatform,
        Remedy = node => $"use an image that is also for {SpecPlatforms.Of(node)}; with `build:`, the "
            + "next `orc apply` builds it",
    };

    private static Filter OfPartners(ServiceSpec spec) => new Filter(
        $"cannot run the image of a sidecar or owner, which is {SpecPlatforms.Describe(spec.PartnerPlatforms)}",
        c => SpecPlatforms.RunsPartners(spec, c.Node))
    {
        Reason = ReplicaReason.NoPlatform,
        Remedy = node => $"use images for {SpecPlatforms.Of(node)} in all services that share a node with this one",
    };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
