using Orchestrator.Model;

namespace Orchestrator.Simulation.Agents;

/// <summary>Fetches the images that the node shall have for the cluster's registry, and deletes all others.</summary>
internal sealed class KeptImages(SimulatedAgent agent, SimulatedDispatcher servers)
{
    // Images that were just pushed stay, because the servers may not have told the node yet that it keeps them.
    private const int RetryMs = 2000, PushedMs = 30_000;

    private readonly HashSet<string> _fetching = new(StringComparer.Ordinal);
    private Dictionary<string, ulong> _wanted = [];

    private SortedDictionary<string, long> Stored => agent.Machine.RegistryImages;

    public void Apply(Assignments told)
    {
        if (!told.KeptManifestsSet)
            return;
        _wanted = told.KeptManifests.ToDictionary(m => m.Digest, m => m.Revision);
        foreach (var digest in Stored.Keys.Where(d => !_wanted.ContainsKey(d)).ToList())
            if (agent.Cluster.Time.NowMs - Stored[digest] > PushedMs)
                Stored.Remove(digest);
        foreach (var kept in told.KeptManifests)
            Keep(kept.Digest);
    }

    private void Keep(string digest)
    {
        if (Stored.ContainsKey(digest))
            Report(digest, "");
        else if (_wanted.ContainsKey(digest) && _fetching.Add(digest))
            agent.After(agent.Cluster.Dice.Between(100, 4000), () => EndFetch(digest));
    }

    private void EndFetch(string digest)
    {
        _fetching.Remove(digest);
        if (!_wanted.ContainsKey(digest))
            return;
        var error = agent.Machine.IsDiskFull ? "no space left on device" : HasSource(digest) ? "" : "no node has it";
        if (error.Length == 0)
            Stored[digest] = 0;
        else
            agent.After(RetryMs, () => Keep(digest));
        Report(digest, error);
    }

    private bool HasSource(string digest) => agent.Cluster.Machines.Any(m => m.IsOn && m.Name != agent.NodeId
        && m.RegistryImages.ContainsKey(digest) && agent.Cluster.Network.ReachBoth(agent.NodeId, m.Name));

    private void Report(string digest, string error) =>
        servers.Last?.Report(new KeptManifestReport
        {
            Digest = digest, Error = error, Revision = _wanted.GetValueOrDefault(digest),
        });
}
