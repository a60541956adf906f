using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

internal static class VolumeOwners
{
    /// <summary>Refuses a new volume if another stack's volume already has the same name on the nodes, because the two
    /// stacks would share the files. Volumes that the stack already has are accepted, because they may contain its
    /// data.</summary>
    /// <param name="draft">The state.</param>
    /// <param name="spec">The stack's new spec.</param>
    /// <param name="known">The stack's current spec.</param>
    public static Refusal? Refuse(Draft draft, StackSpec spec, StackSpec? known)
    {
        foreach (var volume in spec.Volumes.Where(v => known?.Volumes.Any(k => k.Name == v.Name && k.ExternalName.Length == 0) != true))
            if (VolumeOwner.Of(draft.Stacks, draft.Volumes, spec.Name, volume) is { } owner)
                return Model.Refuse.Conflict(
                    $"volume {volume.Name} of stack {spec.Name}: its name on the nodes is "
                    + $"{VolumeOwner.NameOf(spec.Name, volume)}, which "
                    + (owner.Volume is null ? $"has data of an earlier volume of stack {owner.Stack}" : $"is that of volume {owner.Volume} of stack {owner.Stack}")
                    + "; rename the volume, or write external: true and this name to use that data");
        return null;
    }
}
