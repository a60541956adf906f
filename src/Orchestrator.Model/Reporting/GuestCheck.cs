using Orchestrator.Model.State;

namespace Orchestrator.Model.Reporting;

/// <summary>Limits what a node may report about containers that users run there by hand.</summary>
public static class GuestCheck
{
    private const int GuestsMost = 10_000, NameMost = 255;

    /// <returns>The report without unknown networks, and without everything beyond the limits.</returns>
    public static GuestReport Check(ClusterState state, GuestReport report, Remarks remarks) => new()
    {
        Guests =
        {
            remarks.First(GuestsMost, report.Guests, "containers on networks of the cluster").Where(g => state.Networks.ContainsKey(g.NetworkId))
                .Select(g => new Guest { NetworkId = g.NetworkId, Container = remarks.Within(NameMost, g.Container, "a container's name") }),
        },
        FullNetworks = { report.FullNetworks.Distinct().Where(state.Networks.ContainsKey) },
    };
}
