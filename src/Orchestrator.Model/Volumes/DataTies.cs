using System.Text.RegularExpressions;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Volumes;

/// <summary>Says whether data ties its replica, follows it, or is ephemeral. Placement, drains, backups and the
/// forecast ask here, so that they agree.</summary>
public static partial class DataTies
{
    private static readonly string[] ScratchTrees = ["/tmp", "/var/tmp", "/run", "/var/run"];

    private static readonly string[] CacheNames = ["cache", ".cache", "tmp", "node_modules", "__pycache__", ".next"];

    /// <summary>Returns the tie of one of a slot's volumes or paths.</summary>
    public static DataTie Of(string stack, ServiceSpec spec, int slot, string volume) =>
        VolumeNames.IsOfSlot(volume) && VolumeNames.UnnamedTargets(spec, slot)
            .FirstOrDefault(path => VolumeNames.OfSlot(stack, spec.Name, slot, path) == volume) is { } target
            ? OfUnnamed(spec, target) : DataTie.Ties;

    /// <param name="target">The path of an anonymous volume in the container.</param>
    internal static DataTie OfUnnamed(ServiceSpec spec, string target)
    {
        var path = DataPaths.Normalize(target);
        if (DatabasePaths.Contains(spec, path))
            return DataTie.Ties;
        if (IsScratch(path) || AreAlike(spec))
            return DataTie.Ephemeral;
        return path == "/data" && IsPlainRedis(spec.Container) ? DataTie.Follows : DataTie.Ties;
    }

    /// <summary>Returns whether an anonymous volume would be kept if its service had only one replica.</summary>
    internal static bool IsEphemeralByNumber(ServiceSpec spec, string target) =>
        OfUnnamed(spec, target) == DataTie.Ephemeral && !IsScratch(DataPaths.Normalize(target));

    /// <summary>Returns the path of an anonymous volume that takes data which seems to belong to the given mount.
    /// </summary>
    internal static string? FindHiddenPart(ServiceSpec spec, string target) => VolumeNames.UnnamedTargets(spec, 1)
        .FirstOrDefault(path => OfUnnamed(spec, path) != DataTie.Ephemeral
            && DataPaths.IsWithin(DataPaths.Normalize(path), DataPaths.Normalize(target)));

    /// <summary>Returns whether the slot does without files that follow it, because their node is lost. A node that
    /// has announced its shutdown has saved them, and is awaited for the time of a reboot.</summary>
    internal static bool IsLost(Node? node, long nowMs) =>
        node is null || (node.Status == NodeStatus.NodeDown && nowMs >= node.FindEndOfReboot());

    private static bool IsScratch(string path) =>
        ScratchTrees.Any(tree => DataPaths.IsWithin(path, tree)) || path.Split('/').Any(CacheNames.Contains);

    // A client cannot choose among such replicas, so the files of a single one cannot matter to it.
    private static bool AreAlike(ServiceSpec spec) =>
        spec is { Mode: ServiceMode.Replicated, StableIdentity: false } && spec.MaxReplicas() > 1;

    // Without such a setting, Redis and Valkey lose minutes of writes at each crash, so their users expect a loss.
    private static bool IsPlainRedis(ContainerSpec container) => RedisImage().IsMatch(container.Image)
        && !Persistence().IsMatch(string.Join(
            ' ', container.Entrypoint.Concat(container.Command).Concat(container.Environment.Values)));

    [GeneratedRegex("(^|/)(redis|valkey)(:[^/]*|@.*)?$")]
    private static partial Regex RedisImage();

    [GeneratedRegex(@"appendonly\W+yes|save\W+\d|\.conf\b")]
    private static partial Regex Persistence();
}
