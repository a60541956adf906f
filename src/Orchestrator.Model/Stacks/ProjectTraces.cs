using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Recognizes the project of a stack. Data outlives its stack, so it keeps these facts.</summary>
public static class ProjectTraces
{
    // Variables go into the digest, and a longer one could confirm a guessed password.
    private const int OutlineLength = 6;

    public static ProjectTrace Of(Stack stack)
    {
        var trace = new ProjectTrace { Identity = stack.Project?.Identity, Outline = OutlineOf(stack.Spec) };
        if (stack.Project is { HasNamedBy: true })
            trace.NamedBy = stack.Project.NamedBy;
        return trace;
    }

    /// <summary>Returns a text that a rename or a release keeps, and that a second site with the same programs
    /// changes, because it needs other hosts, ports or passwords.</summary>
    public static string OutlineOf(StackSpec stack) => DataIdentities.Hash(
        string.Join('\n', stack.Services.SelectMany(TraitsOf).Order(StringComparer.Ordinal)))[..OutlineLength];

    public static bool AreSame(ProjectIdentity? one, ProjectIdentity? other) => one is not null && other is not null
        && (one.Directory == other.Directory
            || (HaveOneRepository(one, other) && one.InRepository == other.InRepository));

    /// <summary>Compares a project with the one that a stack comes from. Each variable must have its former source,
    /// because a missing <c>--env-file</c> can lead to another database.</summary>
    public static ProjectMatch Match(ProjectRecord? known, ProjectFacts? sent)
    {
        if (known is null || sent is null || !AreSame(known.Identity, sent.Identity))
            return ProjectMatch.None;
        var hasSameFiles = known.Files.Length > 0 && known.Files == sent.Files
            && !known.Origins.Except(sent.Origins).Any();
        return known.Identity.Directory == sent.Identity.Directory
            ? hasSameFiles ? ProjectMatch.Directory : ProjectMatch.OtherFiles
            : hasSameFiles ? ProjectMatch.Repository : ProjectMatch.None;
    }

    public static bool HaveOneRepository(ProjectIdentity one, ProjectIdentity other) =>
        (one.FirstCommit.Length > 0 && one.FirstCommit == other.FirstCommit)
        || (one.Remote.Length > 0 && one.Remote == other.Remote);

    /// <summary>Notes the project of a removed stack at its volumes.</summary>
    internal static void Leave(Draft draft, Stack removed)
    {
        if (draft.Level < FormatLevel.Eighth || removed is not { Preview: null, RenamedTo: "" })
            return;
        // The revisions stay, because they tell which volume a slot has used last.
        foreach (var volume in draft.Volumes.Where(volume => volume.Stack == removed.Name).ToList())
            draft.Amend(new Volume(volume) { Project = Of(removed) });
    }

    private static IEnumerable<string> TraitsOf(ServiceSpec spec)
    {
        var container = spec.Container;
        var hasData = container.UnnamedVolumes.Count > 0 || container.Mounts.Any(mount => !mount.ReadOnly);
        string[] traits =
        [
            container.Image.Split('@')[0].Split('/')[^1].Split(':')[0],
            .. spec.Http.Select(route => route.Host + route.Path),
            .. spec.Ports.Select(port => FormattableString.Invariant($"{port.Published}:{port.Target}")),
            .. container.Environment.Where(_ => hasData).Select(variable => $"{variable.Key}={variable.Value}"),
        ];
        return traits.Select(trait => $"{spec.Name} {trait}");
    }
}
