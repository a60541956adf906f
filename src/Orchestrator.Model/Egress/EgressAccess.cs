namespace Orchestrator.Model.Egress;

/// <summary>Decides what several lists allow together.</summary>
public sealed class EgressAccess(IReadOnlyList<IReadOnlyList<EgressEntry>> lists)
{
    public bool Resolves(string name) => CommonPorts(list => list.Where(entry => entry.Resolves(name))).Count > 0;

    /// <summary>Returns the ports that a DNS answer opens at an address outside the cluster, where 0 stands for all
    /// ports. Only a listed name or network opens a private address.</summary>
    public IReadOnlyList<int> PortsOf(string name, AddressBlock address) => CommonPorts(list =>
    {
        var hasInternet = list.Any(entry => entry.IsInternet);
        return list.Where(entry =>
            entry.Matches(name) || (hasInternet && entry.Admits(new EgressEntry(null, address, entry.Port))));
    });

    /// <summary>Returns whether an address is open without a DNS answer.</summary>
    /// <param name="isInner">True for an address of the cluster, which only a listed network opens.</param>
    public bool Allows(AddressBlock address, int port, bool isInner)
    {
        var wanted = new EgressEntry(null, address, port);
        return lists.All(list => list.Any(entry => isInner ? entry.Covers(wanted) : entry.Admits(wanted)));
    }

    private List<int> CommonPorts(Func<IReadOnlyList<EgressEntry>, IEnumerable<EgressEntry>> choose)
    {
        var each = lists.Select(list => choose(list).Select(entry => entry.Port).ToHashSet()).ToList();
        bool IsInAll(int port) => each.TrueForAll(ports => ports.Contains(0) || ports.Contains(port));
        return [.. each.SelectMany(ports => ports).Distinct().Where(IsInAll)];
    }
}
