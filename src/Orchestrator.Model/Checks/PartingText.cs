using Orchestrator.Model.Findings;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Words the risks of a <see cref="Parting"/>, each with the way to keep the data.</summary>
/// <param name="isStillMounted">True if the stack goes on to mount the old data, or a part of it.</param>
internal sealed class PartingText(StackChange stack, Parting parting, bool isStillMounted)
{
    private MountedData Old => parting.Data.Mount;

    private string Node => FindingText.HostnameOf(stack.State, parting.Data.Copy);

    private string Described => (Old with { Volume = parting.Data.Volume.PresentName() }).Describe();

    public ChangeFinding OtherData() =>
        Create(FindingKind.OtherData, $"service {parting.Service} {Loss()} on {Node}{Cause()}", Remedy());

    public ChangeFinding NewFiles() => new ChangeFinding(
        FindingKind.ProjectFiles, Old.Volume,
        $"service {parting.Service} no longer gets the files at {Old.Target} on {Node}, which it has never changed");

    public ChangeFinding NoBackups() => Create(
        FindingKind.NoBackups,
        $"service {parting.Service} would have no backups, because the schedule saves {Described}, and not "
        + parting.Next!.Describe(),
        CanRename(parting.Next) ? "a rename of the volume takes its backups along"
            : "schedule backups of the new one with orc volume backup schedule, as soon as it exists");

    private ChangeFinding Create(FindingKind kind, string problem, string remedy) =>
        stack.Create(kind, parting.Service, Old.Volume, problem, remedy)
            .Identify($"{parting.Data.Copy.NodeId} {parting.Next?.Describe()}");

    // The caller may have no right to see the volumes of another stack.
    private string Loss() => parting.Predecessor switch
    {
        null => $"would no longer see its data in {Described}",
        { } old when old.Stack != stack.Name => $"would not get the data that stack {old.Stack} has at {Old.Target}",
        { } old => $"would not get the data of {old.Id} in {Described}",
    };

    private string Cause()
    {
        if (parting.Next is not { } next)
            return "";
        var content = parting.FindRestored(stack.State) is not null ? ", which lacks the writes since its restore"
            : next.Volume != Old.Volume && stack.State.Volumes.ContainsKey(next.Volume) ? ", which has other files"
            : "";
        return $", because it would mount {next.Describe()}{content}";
    }

    private string Remedy()
    {
        if (stack.IsReturn)
            return "to keep the data, apply a file that has the earlier settings and the present volumes";
        if (parting.Next is not { } next)
            return "to keep the data, mount it again";
        if (parting.Predecessor is { } old && old.Stack != stack.Name
            && stack.State.Stacks.GetValueOrDefault(old.Stack)?.RenamedTo != stack.Name)
            return $"to keep the data, first run `orc stack rename {old.Stack} {stack.Name}`";
        if (CanRename(next))
            return $"to keep the data, first run `{RenameCommand(next)}`";
        return isStillMounted ? "the files stay where they are, and the service sees them if you undo this change"
            : "to keep the data, undo this change, or stop the stack and copy the files first";
    }

    private bool CanRename(MountedData next) => !isStillMounted && Old.Detail == next.Detail
        && !stack.State.Volumes.ContainsKey(next.Volume);

    // The advice leaves out the slot's number, because `orc volume rename` then renames the volumes of all slots.
    private string RenameCommand(MountedData next)
    {
        var (from, to, slot) = (parting.Data.Volume.PresentName(), next.Volume, $".{parting.Data.Slot}");
        if (DataPaths.IsPath(from) || DataPaths.IsPath(to))
            return $"orc volume rename {Need.Quote(from)} {Need.Quote(to)} --stop";
        var areOfSlots = from.EndsWith(slot, StringComparison.Ordinal) && to.EndsWith(slot, StringComparison.Ordinal)
            && !stack.State.Volumes.ContainsKey(from[..^slot.Length]);
        return areOfSlots ? $"orc volume rename {from[..^slot.Length]} {to[..^slot.Length]}"
            : $"orc volume rename {from} {to}";
    }
}
