using System.Globalization;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Placement;

/// <summary>A rule that a node must pass to get a replica.</summary>
/// <param name="Explain">The text about refused nodes, such as "lacks 512 MiB". In messages, the number of these nodes
/// comes before it.</param>
/// <param name="Accepts">Returns whether the node passes.</param>
internal sealed record Filter(string Explain, Func<Candidate, bool> Accepts)
{
    private static readonly Filter s_runsHooks = new Filter(
        "has an agent of an earlier version, which cannot run post_start or pre_stop",
        c => c.Node.Description?.RunsHooks == true);

    /// <summary>The network that has no free address on the refused nodes. It is empty if the filter refuses nodes for
    /// another reason.</summary>
    public string FullNetwork { get; init; } = "";

    public static Filter Ready { get; } = new("not ready", c => c.Node.Status == NodeStatus.NodeReady);

    public static Filter NotDrained { get; } = new("drained", c => c.Node.Availability == Availability.Active);

    /// <summary>Replaces <see cref="NotDrained"/> for a replica whose volumes wait for their standby.</summary>
    public static Filter EvenIfDrained { get; } = new("", _ => true);

    /// <summary>Nodes must have a GPU, but the number does not matter, because containers that ask for all GPUs of a
    /// machine share them.</summary>
    public static Filter HasGpu { get; } = new(
        "without GPUs (orcd agent --resource gpu=N)",
        c => c.Node.Description?.GenericResources.GetValueOrDefault(Gpu) > 0);

    /// <summary>The name of GPUs among the generic resources of a node.</summary>
    public const string Gpu = "gpu";

    /// <summary>Returns the filters of a spec. The first failing filter explains the refusal, so the most helpful ones
    /// come first.</summary>
    public static IReadOnlyList<Filter> Of(ServiceSpec spec)
    {
        var filters = new List<Filter> { Ready, NotDrained };
        if (spec.Platform.Length > 0)
            filters.Add(OfPlatform(spec.Platform));
        filters.AddRange(spec.Constraints.Select(OfConstraint));
        if (spec.Reservations is { NanoCpus: > 0 } cpus)
            filters.Add(OfCpus(cpus.NanoCpus));
        if (spec.Reservations is { MemoryBytes: > 0 } memory)
            filters.Add(OfMemory(memory.MemoryBytes));
        filters.AddRange((spec.Reservations?.Generic ?? []).OrderBy(g => g.Key, StringComparer.Ordinal).Select(g => OfGeneric(g.Key, g.Value)));
        if (spec.Container is { Gpus.Length: > 0 })
            filters.Add(HasGpu);
        if (spec.Container.NamedHooks().Any())
            filters.Add(s_runsHooks);
        filters.AddRange(Candidate.HostPortsOf(spec).Select(OfHostPort));
        return filters;
    }

    public static Filter OfPlatform(string platform) => new($"not {platform}", c => Platform.Fits(platform, c.Node.Description));

    public static Filter OfConstraint(string text) =>
        Constraint.Parse(text) is { } constraint
            ? new($"not {constraint}", c => constraint.Allows(c.Node, c.Cluster))
            : new($"cannot be matched with '{text}'", _ => false);

    public static Filter OfCpus(long nanoCpus) => new($"lacks {Amount.Cpus(nanoCpus)}", c => c.FreeNanoCpus >= nanoCpus);

    public static Filter OfMemory(long bytes) => new($"lacks {Amount.Bytes(bytes)}", c => c.FreeMemoryBytes >= bytes);

    public static Filter OfGeneric(string name, long amount) => new(Text($"lacks {amount} {name}"), c => c.FreeGeneric(name) >= amount);

    public static Filter OfHostPort(PortSpec port) =>
        new($"has port {Ports.Name(port)} taken", c => c.HasFreePort(port));

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
