using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Cli.Volumes;

/// <summary>Shows and removes the cluster's volumes for `orc volume`.</summary>
internal static class ClusterVolumes
{
    public const string InTrash = "`orc volume replaced` has their files for a day";

    public const string NoPruneFilter =
        "--filter does not work for the cluster's volumes; use `orc volume ls -f dangling=true` and `orc volume rm`";

    /// <summary>Lists the volumes with these names, or all volumes if there are no names. The result has one entry for
    /// each node that has a copy of a volume. It is empty if this machine knows no cluster.</summary>
    public static async Task<IReadOnlyList<ClusterVolume>> ListAsync(Session session, IEnumerable<string> names, bool sizes, CancellationToken cancellation)
    {
        var request = new ListClusterVolumesRequest { Sizes = sizes };
        request.Names.AddRange(names);
        try
        {
            return (await session.Api.ListVolumesAsync(request, cancellationToken: cancellation)).Volumes;
        }
        catch (RefusedException e) when (e.ExitCode == ExitCode.Unreachable && session.HasEngine)
        {
            return [];
        }
    }

    public static async Task<RemoveClusterVolumeResponse> RemoveAsync(
        Session session, RemoveClusterVolumeRequest request, CancellationToken stop)
    {
        var answer = await session.Api.RemoveVolumeAsync(request, cancellationToken: stop);
        if (answer.Left.Length > 0)
            session.Warn([answer.Left]);
        return answer;
    }

    /// <summary>Returns the request for a volume whose risk the user has accepted, if it has one.</summary>
    public static RemoveClusterVolumeRequest RemovalOf(ClusterVolume volume) => new RemoveClusterVolumeRequest
    {
        Name = volume.Name, Node = volume.Copy.NodeId, Accept = { volume.RemovalRisk is { } risk ? [risk.Id] : [] },
    };

    /// <summary>Removes unused volumes. Without --force it only lists them, so that the user can check the list before
    /// data is lost.</summary>
    public static async Task<int> PruneAsync(Session session, VolumePrune prune, CancellationToken cancellation)
    {
        var (unused, removes) = (await FindUnusedAsync(session, prune, cancellation), prune.Removes);
        foreach (var volume in unused)
        {
            if (removes)
                await RemoveAsync(session, RemovalOf(volume), cancellation);
            session.Out.WriteLine($"{NameOf(volume)} on {volume.Hostname}");
        }
        session.Error.WriteLine($"{unused.Count} {(removes ? "removed" : "that no service needs")}, {Amount.Bytes(unused.Sum(v => v.SizeBytes))}"
            + (removes || unused.Count == 0 ? "" : "; --force removes them")
            + (removes && unused.Count > 0 ? $"; {InTrash}" : ""));
        return ExitCode.Done;
    }

    /// <summary>Lists what <see cref="PruneAsync"/> removes, and notes it if that still needs --force.</summary>
    public static async Task ListPrunedAsync(DryRun dryRun, VolumePrune prune)
    {
        var unused = await FindUnusedAsync(dryRun.Session, prune, dryRun.Stop);
        foreach (var volume in unused)
            await dryRun.AskAsync(api => api.RemoveVolumeAsync, RemovalOf(volume));
        if (!prune.Removes && unused.Count > 0)
            dryRun.Session.Error.WriteLine("note: the cluster's volumes go only with --force");
    }

    private static async Task<List<ClusterVolume>> FindUnusedAsync(
        Session session, VolumePrune prune, CancellationToken cancellation)
    {
        var all = await ListAsync(session, [], sizes: true, cancellation);
        var unused = all.Where(IsUnused)
            .Where(v => prune.WithNamed || (v.KnownAs.Length == 0 && VolumeNames.IsOfSlot(v.Name))).ToList();
        // The cluster deletes the volumes of previews by itself, perhaps at this moment.
        unused.RemoveAll(v => PreviewNames.IsPreview(v.Stack));
        session.Warn(unused.Where(v => v.Doubt.Length > 0).Select(v => $"not pruned: {v.Doubt}").Distinct());
        unused.RemoveAll(v => v.Doubt.Length > 0);
        var kind = FindingKind.ProtectedVolume.Name;
        var kept = unused.FindAll(v => v.RemovalRisk is { } risk && !prune.Accepted.Intersect([risk.Id, kind]).Any());
        session.Warn(kept.Select(v => $"not pruned: {v.RemovalRisk.Problem}; --accept {kind} removes it").Distinct());
        unused.RemoveAll(kept.Contains);
        session.Warn(
            from old in unused.Where(v => !v.Copy.LeftBehind)
            from used in all.Where(v => v.Name == old.Name && v.UsedBy.Count > 0).Take(1)
            select $"{old.Name} is in use on {used.Hostname}, but without the files that it has on {old.Hostname}");
        return unused;
    }

    public static Table Table(IEnumerable<ClusterVolume> volumes, bool withSizes)
    {
        var withStandbys = volumes.Any(volume => volume.Standby is not null);
        string[] Row(string[] first, string size, string users, string standby) =>
            [.. first, .. withSizes ? (string[])[size] : [], users, .. withStandbys ? (string[])[standby] : []];
        var table = new Table(Row(["VOLUME", "NODE", "SINCE"], "SIZE", "USED BY", "STANDBY"));
        foreach (var v in volumes)
        {
            table.Add(Row([NameOf(v), v.Hostname, Text.Age(v.Copy.CreatedMs)], Size(v), Users(v), Standby(v.Standby)));
            table.Describe(() => FactsOf(v));
        }
        return table;
    }

    private static RowFacts FactsOf(ClusterVolume volume)
    {
        var fields = new JsonObject
        {
            ["Name"] = volume.Name, ["Driver"] = "local", ["Scope"] = "local", ["Node"] = volume.Hostname,
            ["Links"] = $"{volume.UsedBy.Count}",
        };
        var facts = RowFacts.Of(fields, [KeyValuePair.Create("com.docker.compose.project", volume.Stack)]);
        facts.Searched["dangling"] = IsUnused(volume) ? ["true", "1"] : ["false", "0"];
        return facts;
    }

    // The directory of a bind mount belongs to the user, and its record is the only way back to its data.
    private static bool IsUnused(ClusterVolume volume) => volume.UsedBy.Count + volume.Services.Count == 0
        && volume.Copy is { Held: "", RemovedNode: "" } && !Model.Specs.DataPaths.IsPath(volume.Name);

    /// <summary>Returns the volumes of the cluster, followed by those of this machine. Volumes of the cluster have the
    /// field "cluster" with the value true.</summary>
    public static JsonArray Json(IEnumerable<ClusterVolume> cluster, IEnumerable<LocalVolume> local)
    {
        var list = JsonOutput.List(cluster, volume =>
        {
            var json = JsonOutput.Of(volume);
            json["cluster"] = true;
            return json;
        });
        foreach (var volume in local)
            list.Add((JsonNode)JsonOutput.Of(volume));
        return list;
    }

    /// <summary>Returns the volume in the format of `docker inspect`, with the nodes that have a copy of it.
    /// <paramref name="here"/> is the volume as this machine describes it, or an empty object if it is only on other
    /// nodes.</summary>
    public static JsonObject Inspect(IReadOnlyList<ClusterVolume> copies, JsonObject here)
    {
        here["Name"] = copies[0].Name;
        here["Stack"] = copies[0].Stack;
        here["Copies"] = new JsonArray([.. copies.Select(c => (JsonNode)new JsonObject
        {
            ["Node"] = c.Hostname,
            ["CreatedAt"] = DateTimeOffset.FromUnixTimeMilliseconds(c.Copy.CreatedMs).ToString("O"),
            ["SizeBytes"] = c.Problem.Length > 0 ? null : c.SizeBytes,
            ["UsedBy"] = new JsonArray([.. c.UsedBy.Select(u => (JsonNode)u)]),
            ["Services"] = new JsonArray([.. c.Services.Select(u => (JsonNode)u)]),
            ["DataId"] = c.Copy.Identity?.Id,
            ["Generation"] = c.Copy.Identity?.Generation,
            ["LeftBehind"] = c.Copy.LeftBehind,
            ["NodeRemoved"] = c.Copy.RemovedNode.Length > 0,
        })]);
        return here;
    }

    private static string NameOf(ClusterVolume volume) =>
        volume.KnownAs.Length > 0 ? $"{volume.KnownAs} (was {volume.Name})" : volume.Name;

    private static string Standby(StandbyStatus? status) => status is null ? ""
        : (status.Hostname.Length > 0 ? status.Hostname : "none")
            + (status.HasLagMs ? $", {Amount.Time(status.LagMs)} behind" : "")
            + (status.Problem.Length > 0 ? $" ({status.Problem})" : "");

    private static string Size(ClusterVolume volume) => volume.Problem.Length > 0 ? "?" : Amount.Bytes(volume.SizeBytes);

    private static string Users(ClusterVolume volume) => volume switch
    {
        { Copy: { LeftBehind: true, RemovedNode.Length: > 0 } } => "(old files, if the machine still has them: its node was removed)",
        { Copy.RemovedNode.Length: > 0 } => "(its node was removed: services wait for the machine, or for a backup)",
        { Doubt.Length: > 0 } when volume.Standby?.Problem != volume.Doubt => $"({volume.Doubt})",
        { Copy.LeftBehind: true } => "(old files: the volume is elsewhere, or was given up)",
        { Copy.Superseded: true, UsedBy.Count: 0 } => "(old files: its replica has begun anew on another node)",
        { Copy.CopiedTo.Length: > 0 } => $"(old files: a rename has copied them to {volume.Copy.CopiedTo})",
        { Copy.Held.Length: > 0 } => $"({volume.Copy.Held})",
        { UsedBy.Count: > 0 } => string.Join(", ", volume.UsedBy),
        { Services.Count: > 0 } => $"({string.Join(", ", volume.Services)} will come back to it)",
        _ => "",
    };
}
