using System.Text.Json.Nodes;

namespace Orchestrator.Integration.DataSearch;

/// <summary>The nodes of a volume, as <c>orc volume ls</c> shows them.</summary>
/// <param name="Standby">It is empty if the volume has none.</param>
/// <param name="LagMs">It is null while the standby has no copy or does not answer.</param>
internal sealed record Placement(string Owner, string Standby, long? LagMs, bool IsOwnerRemoved, bool IsHeld)
{
    public static Placement? Find(JsonArray volumes, string name) => (
        from volume in volumes
        where Lab.Text(volume!, "name") == name && Lab.Text(volume!["copy"]!, "leftBehind") != "true"
        let standby = volume!["standby"] ?? new JsonObject()
        select new Placement(
            Lab.Text(volume!, "hostname"), Lab.Text(standby, "hostname"),
            long.TryParse(Lab.Text(standby, "lagMs"), out var lagMs) ? lagMs : null,
            Lab.Text(volume!["copy"]!, "removedNode") != "", Lab.Text(volume!["copy"]!, "held") != ""))
        .FirstOrDefault();

    public bool HasCopyOn(string node) => node == Owner || node == Standby;

    public string WorkerFor(Role role, IReadOnlyList<string> workers) => role switch
    {
        Role.Owner => Owner,
        Role.Standby when Standby != "" => Standby,
        _ => workers.FirstOrDefault(worker => !HasCopyOn(worker)) ?? Standby,
    };

    /// <summary>Returns whether no other node of the cluster has a copy.</summary>
    /// <param name="earlier">The placement at a time when the standby had a complete copy.</param>
    public bool IsLastCopyOn(string node, Placement earlier) =>
        IsOwnerRemoved ? node == Standby && earlier.HasCopyOn(node) : node == Owner && Standby == "";
}
