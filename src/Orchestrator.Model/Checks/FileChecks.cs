using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Checks;

/// <summary>Finds edits of a project's files that would not arrive.</summary>
internal sealed class FileChecks(StackChange stack, ILookup<string, WrittenData> records, ChangeFacts facts)
{
    private const string SendNothing = "add x-orc-send: false to the mount if the node's files are the right ones";

    public IEnumerable<ChangeFinding> Find() =>
        stack.IsReturn ? stack.Services.SelectMany(OfReturn) : facts.Edits.SelectMany(Stuck);

    private IEnumerable<ChangeFinding> Stuck(PathEdits edits) => edits.Stuck.Select(problem =>
        stack.Create(FindingKind.StuckEdit, "", edits.Path, problem, SendNothing).Identify(edits.Version));

    private IEnumerable<ChangeFinding> OfReturn(ServiceChange service) =>
        from mount in service.After.Container.Mounts
        where mount.Files is { Delivery: Delivery.WritableDirectory } && service.Before?.Spec.Container.Mounts
            .Any(now => now.Source == mount.Source && now.Files is not null && !now.Files.Equals(mount.Files)) == true
        from data in records[service.Before!.Id]
        where data.Volume.Name == DataPaths.Of(mount)
            && facts.Survey(mount.Files.Path, data.Copy.NodeId)?.IsData == true
        select stack.Create(
            FindingKind.StuckEdit, service.After.Name, mount.Files.Path,
            $"service {service.After.Name} may not get its earlier files in {mount.Files.Path}, because a container "
            + $"has changed one of them on {FindingText.HostnameOf(stack.State, data.Copy)}",
            $"copy them with orc cp; orc volume replaced {mount.Files.Path} lists those that an apply has deleted")
            .Identify(mount.Files.Version);
}
