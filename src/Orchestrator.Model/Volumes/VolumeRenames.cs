using System.Globalization;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Gives volumes other names. Their files keep the first name on the nodes, so a rename copies nothing, and
/// no write, standby or backup can be left behind. Only a path must really have its files at its name.</summary>
public static class VolumeRenames
{
    public static Volume? Find(IEnumerable<Volume> volumes, string name) =>
        volumes.FirstOrDefault(volume => volume.KnownAs == name && name.Length > 0);

    /// <summary>Returns the operations for a volume, or for those of all slots if they have one each.</summary>
    public static List<RenameVolume> Plan(ClusterState state, string name, string to)
    {
        if ((state.Volumes.GetValueOrDefault(name) ?? Find(state.Volumes.Values, name)) is { } single)
            return [new RenameVolume { Name = single.Name, To = to }];
        return
        [
            .. from volume in state.Volumes.Values
               let slot = SlotAfter(name, volume.PresentName()) ?? SlotAfter(name, volume.Name)
               where slot is not null
               select new RenameVolume { Name = volume.Name, To = $"{to}.{slot}" },
        ];
    }

    /// <summary>Returns why the name cannot be given to a volume, or null if it can.</summary>
    public static string? FindObstacle(IEnumerable<Volume> volumes, string name, string to) =>
        volumes.FirstOrDefault(other => other.Name != name && (other.Name == to || other.KnownAs == to)) is null ? null
            : $"volume {to} exists already; choose another name, or first remove it with `orc volume rm {to}`";

    internal static Refusal? Apply(Draft draft, RenameVolume rename)
    {
        if (draft.Level < FormatLevel.Fifth)
            return Refuse.Conflict(LevelErrors.TooEarly("orc volume rename"));
        if (draft.Volume(rename.Name) is null)
            return Refuse.NotFound($"volume {rename.Name}: the cluster has none of this name");
        if (rename.CopiedOn.Length > 0)
            return NoteCopy(draft, rename);
        if (DataPaths.IsPath(rename.Name) || DataPaths.IsPath(rename.To) || rename.To.Length == 0)
            return Refuse.Invalid($"volume {rename.Name}: a path gets another name only by a copy");
        if (PreviewNames.IsPreview(draft.Volume(rename.Name)!.Stack))
            return Refuse.Invalid($"volume {rename.Name}: it ends with its preview under any name; copy it with "
                + $"`orc volume snapshot {rename.Name} -o FILE` and `orc volume restore {rename.To} FILE --node NODE`");
        if (FindObstacle(draft.Volumes, rename.Name, rename.To) is { } obstacle)
            return Refuse.Conflict(obstacle);
        draft.Edit(rename.Name).KnownAs = rename.To == rename.Name ? "" : rename.To;
        // A volume with a name ties its replicas before anything is written.
        foreach (var copy in draft.Edit(rename.Name).Copies.Where(copy => copy.Kind == PathKind.PathUnchangedFile))
            copy.Kind = PathKind.PathLocal;
        return null;
    }

    /// <summary>Gives a stack the renamed volumes that it mounts. It is refused if it would get one by accident,
    /// because a name in its file is still that of the files on the nodes.</summary>
    internal static Refusal? Follow(Draft draft, StackSpec stack)
    {
        foreach (var volume in draft.Volumes.Where(volume => volume.KnownAs.Length > 0).ToList())
        {
            var slots = volume.Slots();
            var isMeant = stack.Services.Any(spec => spec.Container.Mounts
                .Any(mount => !mount.External && mount.KeptVolumes.Values.Contains(volume.Name)));
            var isMet = stack.Services.Any(spec => slots.Any(slot => Meets(stack.Name, spec, slot, volume.Name)));
            if (isMet && (isMeant || volume.Stack != stack.Name))
                return Refuse.Conflict(
                    $"stack {stack.Name}: the name {volume.Name} is taken by the files of volume {volume.KnownAs}, "
                    + "which was renamed; give the volume or its service another name in the file");
            if (isMeant && volume.Stack != stack.Name)
                draft.Edit(volume.Name).Stack = stack.Name;
        }
        return null;
    }

    private static bool Meets(string stack, ServiceSpec spec, int slot, string volume) =>
        spec.Container.Mounts.Any(mount => mount is { External: false, KeptVolumes.Count: 0 }
            && VolumeNames.OfSlot(stack, spec, mount, slot) == volume)
        || VolumeNames.UnnamedTargets(spec, slot)
            .Any(path => VolumeNames.OfSlot(stack, spec.Name, slot, path) == volume);

    private static Refusal? NoteCopy(Draft draft, RenameVolume rename)
    {
        if (draft.Volume(rename.Name)!.On(rename.CopiedOn) is not { Held.Length: > 0 }
            || draft.Volume(rename.To) is null)
            return Refuse.Conflict($"volume {rename.Name}: it is not being renamed any more");
        var volume = draft.Edit(rename.Name);
        var copy = volume.On(rename.CopiedOn)!;
        (copy.Held, copy.CopiedTo) = ("", rename.To);
        draft.Edit(rename.To).Stack = volume.Stack;
        return DataPaths.IsPath(rename.Name) && DataPaths.IsPath(rename.To) ? NoteInnerCopies(draft, rename) : null;
    }

    private static Refusal? NoteInnerCopies(Draft draft, RenameVolume rename)
    {
        var inner = draft.Volumes.Where(volume => volume.Name != rename.Name
            && DataPaths.IsWithin(volume.Name, rename.Name)
            && volume.On(rename.CopiedOn) is { LeftBehind: false, Filled: true, CopiedTo: "" });
        foreach (var volume in inner.ToList())
        {
            var to = rename.To + volume.Name[rename.Name.Length..];
            if (VolumeChanges.Put(draft, new PutVolume { Name = to, NodeId = rename.CopiedOn }) is { } refusal)
                return refusal;
            var (old, next) = (draft.Edit(volume.Name).On(rename.CopiedOn)!, draft.Edit(to));
            (old.CopiedTo, next.Stack, next.On(rename.CopiedOn)!.Kind) = (to, volume.Stack, old.Kind);
        }
        return null;
    }

    private static string? SlotAfter(string stem, string name) => name.StartsWith($"{stem}.", StringComparison.Ordinal)
        && int.TryParse(name.AsSpan(stem.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _)
            ? name[(stem.Length + 1)..] : null;
}
