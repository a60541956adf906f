using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the read-only copies of a project's directory that would hide what another stack writes there. The
/// node's directory cannot simply take their place, because it may lack the other files of the project.</summary>
/// <param name="after">The state after the change.</param>
internal sealed class CopyChecks(StackChange stack, ClusterState after)
{
    public IEnumerable<ChangeFinding> Find() => stack.Put is not null && FindHidden(after).ToList() is [_, ..] hidden
        ? hidden.Except(FindHidden(stack.State)).Select(Describe) : [];

    private static IEnumerable<string> CopiesOf(Service service) => service.Spec.Container.Mounts
        .Where(mount => mount.Files?.Delivery == Delivery.ReadOnlyDirectory).Select(DataPaths.Of).OfType<string>();

    private static IEnumerable<string> WritesOf(Service service) =>
        service.Spec.Mode == ServiceMode.Global ? [] : DataPaths.Written(service.Stack, service.Spec, 1);

    private static IEnumerable<HiddenWrite> FindHidden(IEnumerable<Service> readers, IEnumerable<Service> writers)
    {
        var writes = writers.SelectMany(WritesOf, (writer, path) => (writer.Stack, Path: path)).ToList();
        return from reader in writes.Count > 0 ? readers : []
               from copy in CopiesOf(reader)
               from write in writes
               where DataPaths.Overlap(copy, write.Path) && !MountsItself(reader, write.Path)
               select new HiddenWrite(reader.Stack, reader.Name, copy, write.Stack, write.Path);
    }

    private static bool MountsItself(Service reader, string path) => !CopiesOf(reader).Contains(path)
        && reader.Spec.Container.Mounts.Any(mount => DataPaths.RecordOf(mount) == path);

    private IEnumerable<HiddenWrite> FindHidden(ClusterState state)
    {
        var services = state.Services.Values
            .Where(service => service is { Removing: false, Run: null } && !PreviewNames.IsPreview(service.Stack))
            .ToLookup(service => service.Stack == stack.Name);
        return FindHidden(services[true], services[false]).Concat(FindHidden(services[false], services[true]));
    }

    private ChangeFinding Describe(HiddenWrite hidden)
    {
        var edit = hidden.Path != hidden.Copy && DataPaths.IsWithin(hidden.Path, hidden.Copy)
            ? $"give that service a mount of {hidden.Path}, too" : "add `x-orc-send: false` to that mount";
        var isReader = hidden.Stack == stack.Name;
        return stack.Create(
            FindingKind.EmptyMount, isReader ? hidden.Service : "", hidden.Copy,
            $"service {ServiceIds.Of(hidden.Stack, hidden.Service)} would not see what stack {hidden.Writer} writes to "
            + $"{hidden.Path}, because it has a read-only copy of {hidden.Copy}",
            isReader ? edit : $"if it needs these files, {edit}, and apply stack {hidden.Stack} after this one")
            .Identify($"copy {hidden.Stack} {hidden.Service} {hidden.Path}");
    }

    /// <param name="Writer">The stack that writes to <paramref name="Path"/>.</param>
    private sealed record HiddenWrite(string Stack, string Service, string Copy, string Writer, string Path);
}
