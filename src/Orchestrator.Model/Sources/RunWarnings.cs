using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>Keeps visible what an apply would have told a person, because nobody reads the log of a green run.
/// </summary>
internal static class RunWarnings
{
    public static IEnumerable<Finding> Of(ClusterState state, GitSource source) =>
    [
        .. from stack in source.Stacks
           let run = source.LastCommitRunOf(stack.Name)
           where stack.IsDeployable() && run is { State: GitRunState.Succeeded, Findings: not null }
           from warning in run.Findings.Warnings.Concat(OfCopies(state, source, run))
           select Create(
               stack.Name, warning, $"correct it by a commit, or remove its cause and run orc git deploy {stack.Name}"),
        .. from split in SharedPaths.FindSplit(state, source)
           select Create(
               split.Stack, $"it has {split.Path} at {split.Place}, and another stack has it elsewhere",
               "to share the files, merge them, and mount one of these directories by its absolute path"),
    ];

    private static IEnumerable<string> OfCopies(ClusterState state, GitSource source, GitRun run) =>
        from written in run.Findings.Unwritten.Count > 0 ? SharedPaths.WrittenByOthers(state, source, run.Stack) : []
        where run.Findings.Unwritten.Any(path => DataPaths.Overlap(written, path))
        select $"its read-only copy lacks what another stack writes in {written}; mount that directory itself";

    private static Finding Create(string stack, string warning, string remedy) => SourceFindings.OfStack(
        stack, "warning", $"stack {stack} runs with a warning: {new PrivateText(warning)}", remedy);
}
