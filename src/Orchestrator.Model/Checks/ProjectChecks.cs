using Orchestrator.Model.Findings;

namespace Orchestrator.Model.Checks;

/// <summary>Lets an apply remove a service without a question only if it has left the file of the same project.
/// </summary>
internal sealed class ProjectChecks(StackChange stack, ChangeFacts facts)
{
    private const string OwnName = "if this is another project, give it its own `name:` at the top of its file";

    private Stack? Known => stack.State.Stacks.GetValueOrDefault(stack.Name);

    private ProjectRecord Sent => stack.Put!.Project;

    private List<Service> Removed => field ??=
        [.. StackChange.ServicesOf(stack.State, stack.Name).ExceptBy(stack.Staying.Select(s => s.Name), s => s.Name)];

    public IEnumerable<ChangeFinding> Find()
    {
        if (stack.Put?.Project is null)
            return [];
        return Known is null ? OfNewName() : [.. OfOtherProject(), .. OfProfiles()];
    }

    private static bool IsSame(ProjectIdentity one, ProjectIdentity other)
    {
        var isOneRepository = AreEqual(one.FirstCommit, other.FirstCommit) || AreEqual(one.Remote, other.Remote);
        return one.Directory == other.Directory || (isOneRepository && one.InRepository == other.InRepository);
    }

    private static bool AreEqual(string one, string other) => one.Length > 0 && one == other;

    private IEnumerable<ChangeFinding> OfOtherProject()
    {
        if (!facts.IsNamedByDirectory || Known!.Project?.Identity is not { } earlier
            || Sent.Identity is not { } identity || IsSame(earlier, identity))
            return [];
        var isOtherRepository = earlier.FirstCommit.Length > 0 && identity.FirstCommit.Length > 0
            && earlier.FirstCommit != identity.FirstCommit && !AreEqual(earlier.Remote, identity.Remote);
        var replaced = stack.Services.FirstOrDefault(service => service.Before is { } old
            && (isOtherRepository ? !old.Spec.Equals(service.After)
                : !ServiceChange.HaveOneProgram(old.Spec, service.After)));
        if ((Removed.FirstOrDefault() ?? replaced?.Before) is not { } hit)
            return [];
        // A script may unpack each release into a new directory, and then only the content tells its project.
        var isRisk = isOtherRepository || (Removed.Count > 0 && !KeepsMostServices());
        var problem = $"stack {stack.Name} comes from another {(isOtherRepository ? "repository" : "directory")}, and "
            + $"this apply would {(Removed.Count > 0 ? "remove" : "replace")} its service {hit.Name}";
        var kind = isRisk ? FindingKind.OtherProject : FindingKind.OtherDirectory;
        return [stack.Create(kind, hit.Name, "", problem, OwnName).Identify("project")];
    }

    // A release may both drop and add services, so the shorter list counts.
    private bool KeepsMostServices()
    {
        var known = StackChange.ServicesOf(stack.State, stack.Name).ToDictionary(old => old.Name, old => old.Spec);
        var kept = stack.Staying.Count(
            spec => known.TryGetValue(spec.Name, out var old) && ServiceChange.HaveOneProgram(old, spec));
        return kept * 2 > Math.Min(known.Count, stack.Staying.Count);
    }

    // People put jobs into a profile in order to run them only now and then.
    private IEnumerable<ChangeFinding> OfProfiles() =>
        from service in Removed
        where Sent.Inactive.Contains(service.Name) && service is { Stopped: false, Spec.Job: null }
        select stack.Create(
            FindingKind.InactiveProfile, service.Name, "",
            $"the apply would remove service {service.Name}, because none of its profiles is active",
            "name its profile with --profile, or with COMPOSE_PROFILES in .env").Identify("profile");

    private IEnumerable<ChangeFinding> OfNewName() => (
        from other in Sent.Identity is null ? [] : stack.State.Stacks.Values
        where other is { Project.Identity: not null, Preview: null, RenamedTo: "" }
            && IsSame(other.Project.Identity, Sent.Identity!) && HasSameVolume(other)
        let isRename = IsFormerName(other)
        orderby isRename descending
        let problem =
            $"this project runs as stack {other.Name} already, and stack {stack.Name} does not get its volumes"
        let remedy = $"if only the name changes, `orc stack rename {other.Name} {stack.Name}` must come first"
        select isRename
            ? stack.Create(FindingKind.OtherData, "", other.Name, problem, $"{remedy}; for a second copy, use --name")
                .Identify("name")
            : new ChangeFinding(FindingKind.NewName, "", problem, remedy)).Take(1);

    private bool HasSameVolume(Stack other) => other.Spec.Volumes.Where(volume => volume.ExternalName.Length == 0)
        .IntersectBy(stack.Put!.Spec.Volumes.Select(volume => volume.Name), volume => volume.Name).Any();

    // Other files, a flag or a variable mean a second copy. A record without that fact counts as the same files.
    private bool IsFormerName(Stack other) => facts.NamedBy.Length > 0
        && (!other.Project.HasNamedBy || other.Project.NamedBy == facts.NamedBy)
        && stack.State.Volumes.Values.Any(
            volume => volume.Stack == other.Name && volume.Copies.Any(copy => copy.Filled || copy.Doubtful));
}
