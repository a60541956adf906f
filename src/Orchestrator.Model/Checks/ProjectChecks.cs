using Orchestrator.Model.Findings;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the applies that give a stack to another project, or a project to another stack.</summary>
internal sealed class ProjectChecks(StackChange stack, ILookup<string, WrittenData> records, ChangeFacts facts)
{
    private const string OwnName = "if this is another project, give it its own `name:` at the top of its file";

    private Stack? Known => stack.State.Stacks.GetValueOrDefault(stack.Name);

    private ProjectRecord Sent => stack.Put!.Project;

    private ProjectIdentity? Identity => stack.Put!.Project?.Identity;

    private List<Service> Removed => field ??=
        [.. StackChange.ServicesOf(stack.State, stack.Name).ExceptBy(stack.Staying.Select(s => s.Name), s => s.Name)];

    public IEnumerable<ChangeFinding> Find()
    {
        if (stack.Put is null)
            return [];
        var moved = new MovedDatabaseChecks(stack, facts).Find();
        if (Known is null)
            return OfRename().Concat(OfSecondCopy()).Take(1).Concat(moved);
        return stack.Put.Project is null ? moved : [.. OfOtherProject(), .. moved];
    }

    private IEnumerable<ChangeFinding> OfOtherProject()
    {
        if (!facts.IsNamedByDirectory || Known!.Project?.Identity is not { } earlier
            || Sent.Identity is not { } identity || ProjectTraces.AreSame(earlier, identity))
            return [];
        var isOtherRepository = earlier.FirstCommit.Length > 0 && identity.FirstCommit.Length > 0
            && !ProjectTraces.HaveOneRepository(earlier, identity);
        var replaced = stack.Services.Where(service => service.Before is { } old
            && (isOtherRepository ? !old.Spec.Equals(service.After)
                : !ServiceChange.HaveOneProgram(old.Spec, service.After)));
        if (Removed.Concat(replaced.Select(service => service.Before!)).MaxBy(HasData) is not { } hit)
            return [];
        // A script may unpack each release into a new directory, and then only the content tells its project.
        var kind = isOtherRepository || (Removed.Count > 0 && !KeepsMostServices()) ? FindingKind.OtherProject
            : HasData(hit) ? FindingKind.OtherDirectory : FindingKind.Project;
        var verb = Removed.Contains(hit) ? "remove" : "replace";
        var problem = $"stack {stack.Name} comes from another {(isOtherRepository ? "repository" : "directory")}, and "
            + $"this apply {(kind == FindingKind.Project ? $"{verb}s" : $"would {verb}")} its service {hit.Name}";
        return [stack.Create(kind, hit.Name, "", problem, OwnName).Identify("project")];
    }

    // The code of a release is no data, and neither are the files that a staying service goes on mounting.
    private bool HasData(Service service) => WrittenData.Of(records[service.Id], service).Exists(data => data.IsMounted
        && !facts.IsEmpty(data.Volume.Name, data.Copy)
        && (DatabaseFiles.IsDatabase(service.Spec, data.Mount)
            || !(facts.IsUnchanged(data.Volume.Name, data.Copy) || IsMountedByOthers(service, data))));

    private bool IsMountedByOthers(Service service, WrittenData data) => stack.Staying.Any(spec =>
        spec.Name != service.Name && stack.State.Services.ContainsKey(ServiceIds.Of(stack.Name, spec.Name))
        && MountedData.Of(stack.Name, spec, data.Slot).Exists(mount => mount.Overlaps(data.Volume.Name)));

    // A release may both drop and add services, so the shorter list counts.
    private bool KeepsMostServices()
    {
        var known = StackChange.ServicesOf(stack.State, stack.Name).ToDictionary(old => old.Name, old => old.Spec);
        var kept = stack.Staying.Count(
            spec => known.TryGetValue(spec.Name, out var old) && ServiceChange.HaveOneProgram(old, spec));
        return kept * 2 > Math.Min(known.Count, stack.Staying.Count);
    }

    // A name from a flag or a variable means a second copy.
    private IEnumerable<ChangeFinding> OfRename() =>
        from left in facts.NamedBy.Length > 0 ? ForeignData.Find(stack) : []
        where IsFormerName(left.Project) && left.HasFiles(facts)
        select stack.Create(
            FindingKind.OtherData, "", left.Stack, DescribeOther(left.Stack),
            $"{AdviseRename(left.Stack)}; for a second copy, keep the file's name, and "
            + (Identity is null ? "enter another one for the stack" : "use --name")).Identify("name");

    // Other files mean a second copy, too. A record without that fact counts as the same files.
    private bool IsFormerName(ProjectTrace other) => Identity is null
        ? other is not { HasNamedBy: true, NamedBy: "" } && other.Outline == ProjectTraces.OutlineOf(stack.Put!.Spec)
        : ProjectTraces.AreSame(other.Identity, Identity) && (!other.HasNamedBy || other.NamedBy == facts.NamedBy);

    private IEnumerable<ChangeFinding> OfSecondCopy() =>
        from other in stack.State.Stacks.Values
        where other is { Preview: null, RenamedTo: "" } && ProjectTraces.AreSame(other.Project?.Identity, Identity)
            && HasSameVolume(other)
        select new ChangeFinding(FindingKind.Project, "", DescribeOther(other.Name), AdviseRename(other.Name));

    private bool HasSameVolume(Stack other) => other.Spec.Volumes.Where(volume => volume.ExternalName.Length == 0)
        .IntersectBy(stack.Put!.Spec.Volumes.Select(volume => volume.Name), volume => volume.Name).Any();

    private string DescribeOther(string other) => "this project "
        + (stack.State.Stacks.ContainsKey(other) ? $"runs as stack {other} already" : $"has run as stack {other}")
        + $", and stack {stack.Name} does not get its volumes";

    // Only the rename of a stack also takes its generated passwords and its directory along.
    private string AdviseRename(string other) => stack.State.Stacks.ContainsKey(other)
        ? $"if only the name changes, `orc stack rename {other} {stack.Name}` must come first"
        : $"to keep the data, first apply it as {other} again, and run `orc stack rename {other} {stack.Name}`";
}
