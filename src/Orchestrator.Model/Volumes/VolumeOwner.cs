using Orchestrator.Model.Findings;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Another stack whose volume has the same name by accident. For example, volume "eu_data" of stack "shop" is
/// called like volume "data" of stack "shop_eu". External volumes are shared on purpose.</summary>
/// <param name="Stack">The other stack.</param>
/// <param name="Volume">The volume's name in that stack's file, or null if the stack or its volume was removed and the
/// data still exists.</param>
public sealed record VolumeOwner(string Stack, string? Volume)
{
    /// <summary>Returns another stack that uses the same files, or null if there is none.</summary>
    public static VolumeOwner? Of(IEnumerable<Stack> stacks, IEnumerable<Volume> volumes, string stack, VolumeSpec volume)
    {
        // Volumes with a name that the file sets are shared on purpose, as with Docker.
        if (volume.ExternalName.Length + volume.Id.Length > 0)
            return null;
        var name = NameOf(stack, volume);
        foreach (var other in stacks.Where(s => s.Name != stack && name.StartsWith(s.Name + "_", StringComparison.Ordinal)))
            if (other.Spec.Volumes.FirstOrDefault(v => v.ExternalName.Length == 0 && NameOf(other.Name, v) == name) is { } same)
                return new(other.Name, same.Name);
        // The volume may also be left over from another stack. A service with a stable identity has a volume for each
        // slot, with names such as "shop_data.1", so these are found, too.
        var left = volumes.FirstOrDefault(v => IsOf(name, v.Name) && v.Stack != stack && v.Stack.Length > 0 && name.StartsWith(v.Stack + "_", StringComparison.Ordinal));
        return left is null ? null : new(left.Stack, null);
    }

    /// <summary>Returns a warning for each volume of the stack that has the same name on the nodes as a volume of
    /// another stack. Both stacks would write to the same files.</summary>
    public static IEnumerable<ChangeFinding> Warnings(ClusterState state, StackSpec spec) =>
        from volume in spec.Volumes
        let owner = Of(state.Stacks.Values, [], spec.Name, volume)
        where owner is not null
        select new ChangeFinding(
            FindingKind.Volumes, volume.Name,
            $"volume {volume.Name} has the same files as volume {owner.Volume} of stack {owner.Stack}, because both "
            + $"are called {NameOf(spec.Name, volume)} on the nodes",
            "docs/reference/volumes.md tells how to separate them");

    public static string NameOf(string stack, VolumeSpec volume) =>
        volume.Id.Length > 0 ? volume.Id : $"{stack}_{volume.Name}";

    private static bool IsOf(string name, string volume) =>
        volume == name || (volume.StartsWith(name + ".", StringComparison.Ordinal) && volume.AsSpan(name.Length + 1).IndexOfAnyExceptInRange('0', '9') < 0);
}
