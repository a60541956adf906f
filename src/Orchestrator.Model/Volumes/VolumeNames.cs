using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Volumes;

/// <summary>The names that the volumes of a replica have on its node. A slot is the numbered place of a replica in its
/// service, such as db.1.</summary>
public static class VolumeNames
{
    private const int PathCharactersMax = 60, HashDigits = 10;

    /// <summary>Returns the name of a mount's volume on the nodes, such as "shop_data", or null if the mount has no
    /// volume with a name.</summary>
    /// <param name="stack">The stack of the replica.</param>
    /// <param name="mount">A mount of the replica.</param>
    public static string? Of(string stack, MountSpec mount) => mount switch
    {
        { Type: not MountType.Volume } or { Source.Length: 0 } => null,
        { External: true } => mount.Source,
        { VolumeId.Length: > 0 } => mount.VolumeId,
        _ => $"{stack}_{mount.Source}",
    };

    /// <summary>Returns the name of a volume that has no name in the file, such as "shop_db.1.var-lib-data-0a1b2c3d4e".
    /// The slot keeps this volume at the given path. No other volume can have this name.</summary>
    public static string OfSlot(string stack, string service, int slot, string target)
    {
        var path = "/" + string.Join('/', target.Split('/', StringSplitOptions.RemoveEmptyEntries));
        var words = new string([.. path[1..].Take(PathCharactersMax).Select(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' ? c : '-')]);
        var identity = string.Create(CultureInfo.InvariantCulture, $"{stack}/{service}.{slot}:{path}");
        return string.Create(CultureInfo.InvariantCulture, $"{SlotPrefix(stack, service, slot)}{words}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)))[..HashDigits]}");
    }

    /// <summary>Returns the beginning that the names of all unnamed volumes of a slot have in common.</summary>
    public static string SlotPrefix(string stack, string service, int slot) => string.Create(CultureInfo.InvariantCulture, $"{stack}_{service}.{slot}.");

    /// <summary>Returns whether the name is that of a slot's unnamed volume.</summary>
    public static bool IsOfSlot(string volume) =>
        !DataPaths.IsPath(volume) && volume.Split('.') is [_, .., var last] parts && parts.Length > 2
            && parts[1..^1].Any(slot => slot.All(char.IsAsciiDigit))
        && last.Length > HashDigits && last[^(HashDigits + 1)] == '-' && last[^HashDigits..].All(char.IsAsciiHexDigitLower);

    /// <summary>Returns whether the slots of a service keep their unnamed volumes. Slots of jobs and runs do not,
    /// because no later replica continues their work.</summary>
    public static bool KeepsUnnamed(string service, ServiceSpec spec) => spec.Job is null && !service.Contains('@', StringComparison.Ordinal);

    /// <summary>Returns the volumes and paths of a replica of which the cluster keeps a record.</summary>
    internal static IReadOnlyList<string> Pinning(
        string stack, ServiceSpec spec, int slot, int level = FormatLevel.Newest) =>
        spec.Container is not { } container || container.Mounts.Count + container.UnnamedVolumes.Count == 0 ? []
        : [.. Declared(stack, spec, slot, level), .. Unnamed(stack, spec, slot, _ => true)];

    /// <summary>Returns the volumes and paths that tie or follow the replica. An anonymous volume does so only from
    /// its first written file on, which its record tells.</summary>
    internal static IEnumerable<string> Tying(string stack, ServiceSpec spec, int slot) => spec.Container is null ? []
        : Declared(stack, spec, slot, FormatLevel.Newest)
            .Concat(Unnamed(stack, spec, slot, path => DataTies.OfUnnamed(spec, path) != DataTie.Ephemeral));

    /// <summary>Returns the volumes and paths that have a name in the file.</summary>
    internal static IEnumerable<string> Declared(string stack, ServiceSpec spec, int slot, int level) =>
        spec.Container is not { Mounts.Count: > 0 } ? []
        : Named(stack, spec, slot).Concat(DataPaths.Written(stack, spec, slot, level))
            .Concat(level >= FormatLevel.Eighth ? Devices(stack, spec, slot) : []);

    /// <summary>Returns the volumes on block devices. Those of a global service belong to each node.</summary>
    internal static IEnumerable<string> Devices(string stack, ServiceSpec spec, int slot) => spec.Container.Mounts
        .Where(mount => spec.Mode != ServiceMode.Global && mount.KindOf() == MountKind.BlockDevice)
        .Select(mount => OfSlot(stack, spec, mount, slot)).OfType<string>().Distinct(StringComparer.Ordinal);

    /// <summary>Returns the volumes and paths that the replica needs on its own node.</summary>
    internal static IEnumerable<string> Local(string stack, ServiceSpec spec, int slot) =>
        Tying(stack, spec, slot).ExceptShared(stack, spec);

    /// <summary>Returns the volumes and paths with a record that the replica has on its own node.</summary>
    internal static IEnumerable<string> OnNode(Replica replica, int level = FormatLevel.Newest) =>
        Pinning(replica.Stack, replica.Spec, replica.Slot, level).ExceptShared(replica.Stack, replica.Spec);

    /// <summary>Returns the live replicas that use a node's copy of the volume. The clients of a shared volume count
    /// only while its node is ready, because they hang otherwise, and end when the volume gets other files.</summary>
    public static IEnumerable<Replica> Users(ClusterState state, string nodeId, string volume) =>
        Users(state.ReplicasOn(nodeId), volume, FormatLevel.Newest).Concat(ClientsOf(
            state.Volumes.GetValueOrDefault(volume), state.Nodes.GetValueOrDefault(nodeId), state.ReplicasOf));

    /// <summary>Returns the users as a change sees them, so that an old entry of the log keeps its result.</summary>
    internal static IEnumerable<Replica> Users(Draft draft, string nodeId, string volume) =>
        Users(draft.ReplicasOn(nodeId), volume, draft.Level)
            .Concat(ClientsOf(draft.Volume(volume), draft.Node(nodeId), draft.ReplicasOf));

    private static IEnumerable<Replica> Users(NodeReplicas onNode, string volume, int level) =>
        onNode.All.Values.Where(r => r.IsLive() && (DataPaths.IsPath(volume)
            ? DataPaths.Used(r.Stack, r.Spec, r.Slot, level).Any(path => DataPaths.Overlap(path, volume))
            : OnNode(r, level).Contains(volume)));

    private static IEnumerable<Replica> ClientsOf(Volume? volume, Node? node, Func<string, ServiceReplicas> of) =>
        node?.Status == NodeStatus.NodeReady && volume?.On(node.Id) is { } copy
            ? SharedVolumes.ClientsOf(volume, copy, of) : [];

    /// <summary>Returns the names of the volumes whose data must already be on the replica's node. The replica must not
    /// begin with an empty volume there. Each name comes with the id of the transfer that brought the data to the node.
    /// The id is empty if the data was created there.</summary>
    public static IEnumerable<KeyValuePair<string, string>> FoundBy(ClusterState state, Replica replica) =>
        from name in OnNode(replica).Concat(Joined(state, replica))
        let copy = state.Volumes.GetValueOrDefault(name)?.On(replica.NodeId)
        where copy is { Kind: not PathKind.PathDevice } && copy.IsOnlyHere()
            && (copy.Arrival.Length > 0 || TieOf(state, replica, name) == DataTie.Ties)
        let user = copy.Users.FirstOrDefault(u => u.ReplicaId == replica.Id)
        // The record of a slot names only its last placed replica, but one decision can place two.
        where user?.Found ?? (copy is { Filled: true, LeftBehind: false }
            && (DataPaths.IsPath(name) || copy.UserOf(replica.ServiceId, replica.Slot)?.Found == true))
        select KeyValuePair.Create(name, copy.Arrival);

    /// <summary>Returns the paths that the replica's slot had on a network file system or as an unchanged file. The
    /// node must not create them, because the replica would then begin without its data.</summary>
    public static IEnumerable<string> SharedBy(ClusterState state, Replica replica) =>
        DataPaths.Written(replica.Stack, replica.Spec, replica.Slot)
            .Where(path => state.Volumes.GetValueOrDefault(path)?.On(replica.NodeId)?.IsOnlyHere() == false);

    private static IReadOnlyList<string> Joined(ClusterState state, Replica replica) =>
        JoinedPaths.Needed(state, replica.Stack, replica.Spec, replica.Slot);

    private static IEnumerable<string> Named(string stack, ServiceSpec spec, int slot) => spec.Container.Mounts
        .Where(Pins).Select(m => OfSlot(stack, spec, m, slot)).OfType<string>().Distinct(StringComparer.Ordinal);

    private static IEnumerable<string> Unnamed(string stack, ServiceSpec spec, int slot, Func<string, bool> counts) =>
        UnnamedTargets(spec, slot).Where(path => KeepsUnnamed(spec.Name, spec) && counts(path))
            .Select(path => OfSlot(stack, spec.Name, slot, path));

    /// <summary>Returns the paths at which the slot has volumes without a name, and has kept no other one.</summary>
    internal static IEnumerable<string> UnnamedTargets(ServiceSpec spec, int slot) => spec.Container.UnnamedVolumes
        .Except(spec.Container.Mounts.Where(mount => mount.Source.Length == 0)
            .Where(mount => StableIdentity.MountOf(spec, mount, slot).Source.Length > 0).Select(mount => mount.Target));

    // Returns the name of the slot's volume. Returns null if the name has a placeholder for the id of the node or
    // replica. Such a volume is always new, so the replica can run on any node.
    internal static string? OfSlot(string stack, ServiceSpec spec, MountSpec mount, int slot) =>
        Of(stack, StableIdentity.MountOf(spec, mount, slot)) is not { } name ? null
        : TextTemplate.IsTemplate(name) ? new TemplateValues(stack, spec.Name, spec, slot).Fill(name) : name;

    /// <summary>Returns the mounts by which a slot uses the volume.</summary>
    internal static IEnumerable<MountSpec> MountsOf(string stack, ServiceSpec spec, int slot, string volume) =>
        spec.Container.Mounts.Where(mount => Pins(mount) && OfSlot(stack, spec, mount, slot) == volume);

    /// <summary>Returns the node that will take over the replica's volumes when their node is drained.</summary>
    internal static Node? StandbyOf(ClusterState state, Replica replica) => !replica.Spec.HasStandby() ? null
        : Named(replica.Stack, replica.Spec, replica.Slot).ExceptShared(replica.Stack, replica.Spec)
            .Select(name => state.Volumes.GetValueOrDefault(name)?.On(replica.NodeId)?.Standby?.NodeId ?? "")
            .Select(id => state.Nodes.GetValueOrDefault(id)).FirstOrDefault(node => node is not null);

    /// <summary>Returns the tie of a replica's volume. It depends on the present number of replicas.</summary>
    internal static DataTie TieOf(ClusterState state, Replica replica, string volume) => DataTies.Of(
        replica.Stack,
        state.Services.GetValueOrDefault(replica.ServiceId) is { } service
            ? PlacementRules.For(service, replica) : replica.Spec,
        replica.Slot, volume);

    /// <summary>Returns the volumes with written files for which the slot would wait if its node were lost.</summary>
    internal static IEnumerable<string> AwaitedBy(ClusterState state, Replica replica) =>
        from name in OnNode(replica)
        where state.Volumes.GetValueOrDefault(name)?.On(replica.NodeId) is { LeftBehind: false } copy
            && copy.IsOnlyHere() && TieOf(state, replica, name) == DataTie.Ties
        select name;

    private static bool Pins(MountSpec mount) => mount.KindOf() == MountKind.Volume;
}
