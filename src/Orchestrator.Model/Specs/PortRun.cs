using System.Globalization;

namespace Orchestrator.Model.Specs;

/// <summary>Neighbouring ports that differ in nothing but their numbers.</summary>
public sealed record PortRun(PortSpec First, int Count)
{
    /// <summary>The ports in the container, such as "8000-8010".</summary>
    public string Targets => Describe(First.Target, First.Target + Count - 1);

    /// <summary>The ports on the nodes, or those from which the cluster chooses one.</summary>
    public string Published => Describe(First.Published, Math.Max(First.PublishedLast, First.Published + Count - 1));

    public static List<PortRun> Of(IEnumerable<PortSpec> ports)
    {
        List<PortRun> ranges = [];
        foreach (var port in ports)
            if (ranges is [.., var last] && last.IsFollowedBy(port))
                ranges[^1] = last with { Count = last.Count + 1 };
            else
                ranges.Add(new PortRun(port, 1));
        return ranges;
    }

    private bool IsFollowedBy(PortSpec port)
    {
        var next = new PortSpec(First) { Target = First.Target + Count };
        next.Published = First.Published == 0 ? 0 : First.Published + Count;
        return First.PublishedLast == 0 && next.Equals(port);
    }

    private static string Describe(int first, int last) =>
        last > first ? $"{first}-{last}" : first.ToString(CultureInfo.InvariantCulture);
}
