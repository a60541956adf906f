using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Networks;

/// <summary>Chooses and checks the subnets of new networks. A subnet must not contain an address that a machine needs,
/// because the routes of the network would hide it.</summary>
internal static class SubnetChoice
{
    public static string? ObstacleTo(Draft draft, string text)
    {
        if (!Subnet.TryParse(text, out var subnet))
            return $"is not {Subnet.Accepted}";
        if (draft.Networks.FirstOrDefault(n => Subnet.Of(n).Overlaps(subnet)) is { } holder)
            return (holder.Subnet == text ? $"is that of network {holder.Id}"
                : $"overlaps {holder.Subnet} of network {holder.Id}") + RemedyFor(draft, holder);
        return Needed(draft).FirstOrDefault(n => subnet.Contains(n.Address)).Obstacle;
    }

    public static string? FindFree(Draft draft)
    {
        var taken = draft.Networks.Select(Subnet.Of).ToList();
        var needed = Needed(draft).Select(n => n.Address).Distinct(StringComparer.Ordinal).ToList();
        var routes = draft.Nodes.SelectMany(n => n.Surroundings?.Routes ?? []).Distinct(StringComparer.Ordinal)
            .Select(SubnetPool.RouteOf).OfType<Subnet>().ToList();
        var free = SubnetPool.Subnets(draft.Cluster?.SubnetPool ?? "")
            .Where(s => !taken.Exists(s.Overlaps) && !needed.Exists(s.Contains));
        // A route such as 10.0.0.0/8 may cover the whole pool. The widest route is then the least likely to be in use.
        int Harm(Subnet subnet) => routes.Where(subnet.Overlaps).Select(r => r.PrefixLength).DefaultIfEmpty().Max();
        return free.Where(s => Harm(s) == 0).Concat(free.OrderBy(Harm)).Select(s => s.ToString()).FirstOrDefault();
    }

    // A refusal is part of the state, so below level 5 it must be that of earlier servers.
    private static string RemedyFor(Draft draft, Network holder) =>
        draft.Level >= FormatLevel.Fifth && PreviewNames.IsPreview(holder.Stack)
            ? $", which `orc preview rm {holder.Stack}` frees" : "";

    private static IEnumerable<(string Address, string? Obstacle)> Needed(Draft draft)
    {
        foreach (var node in draft.Nodes)
            foreach (var address in new[] { node.Description.Address, node.Description.DataAddress })
                yield return (address, $"holds an address of node {node.Hostname}");
        if (draft.Level < FormatLevel.Third)
            yield break;
        foreach (var server in draft.Cluster?.Servers ?? [])
            yield return (server.ApiAddress.Split(':')[0], $"holds the address of server {server.Hostname}");
        foreach (var node in draft.Nodes)
            foreach (var host in node.Surroundings?.Hosts ?? [])
                yield return (host, $"holds the address {host}, which node {node.Hostname} needs");
    }
}
