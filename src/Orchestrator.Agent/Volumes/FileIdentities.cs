using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Agent.Volumes;

/// <summary>Compares the identities beside this node's files with those of the cluster, and writes them.</summary>
internal sealed class FileIdentities(VolumeStore volumes)
{
    public static DataIdentity? IdentityOf(DataStamp? stamp) => stamp is { Id: not null, Lineage: not null }
        ? new DataIdentity { Id = stamp.Id, Generation = stamp.Generation, Lineage = { stamp.Lineage } } : null;

    /// <summary>Returns null if the files are missing.</summary>
    public StoredVolume? Find(string name) => volumes.Identify(name) is var (arrival, stamp)
        ? new StoredVolume { Name = name, Arrival = arrival, Identity = IdentityOf(stamp) } : null;

    /// <exception cref="ContainerException">The replica would start with other files than its own.</exception>
    public void Check(Assignment replica, string hostname)
    {
        foreach (var (name, arrival) in replica.FoundVolumes)
        {
            if (replica.Identities.GetValueOrDefault(name) is not { } recorded)
                continue;
            volumes.Settle(name, arrival);
            if (Find(name) is { } found && !DataRules.Matches(recorded, arrival, found))
                throw new ContainerException(new DataObstacle(DataObstacleKind.Foreign, name, hostname, [])
                {
                    CanFailOver = volumes.IsPooled(name),
                }.ToString());
        }
    }

    /// <summary>Names the files of a replica whose container exists.</summary>
    public void Write(Assignment replica)
    {
        var directories = replica.Identities.Keys.Any(DataPaths.IsPath) ? volumes.Paths.All : [];
        // A path on a file server or an unchanged file is no data of this node.
        bool IsData(string name) =>
            !DataPaths.IsPath(name) || replica.FoundVolumes.ContainsKey(name) || directories.Any(d => d.Path == name);
        foreach (var (name, identity) in replica.Identities)
            if (IsData(name) && Find(name) is { } found && !identity.Equals(found.Identity))
                TryWrite(found, identity);
    }

    /// <summary>Names files that are there already, unless they have changed since the node reported them.</summary>
    public void Write(StoredVolume ordered)
    {
        if (Find(ordered.Name) is { } found && found.Arrival == ordered.Arrival
            && !ordered.Identity.Equals(found.Identity) && DataRules.Matches(ordered.Identity, ordered.Arrival, found))
            TryWrite(found, ordered.Identity);
    }

    private void TryWrite(StoredVolume found, DataIdentity identity)
    {
        try
        {
            volumes.Stamp(
                found.Name, found.Arrival, new DataStamp(identity.Id, identity.Generation, [.. identity.Lineage]));
        }
        catch (IOException)
        {
            // A full disk must not stop a service. The leader orders the identity again while the files lack it.
        }
    }
}
