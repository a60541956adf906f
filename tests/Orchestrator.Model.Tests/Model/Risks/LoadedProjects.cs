using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Tests.Compose;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

internal static class LoadedProjects
{
    /// <summary>Applies a project with its facts, and returns the findings that need a consent.</summary>
    /// <param name="shell">Variables of the environment, such as "A=1 B=".</param>
    public static List<ChangeFinding> Apply(
        this RiskyCluster cluster, ComposeFiles files, string shell = "", Action<PutStack>? edit = null)
    {
        var variables = shell.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=', 2))
            .ToDictionary(pair => pair[0], pair => pair[1]);
        var loaded = files.Load(request => request with { Environment = variables });
        Assert.Empty(loaded.Errors);
        var (facts, put) = (loaded.Facts, Specs.Put(loaded.Spec!));
        cluster.Facts = new ChangeFacts
        {
            Unset = facts.Unset, Empty = facts.Empty, IgnoredLabels = facts.IgnoredLabels,
        };
        var gaps = ValueGap.All(loaded.Spec!, facts.Unset, facts.Empty);
        put.PutStack.Project = new ProjectRecord
        {
            Unset = { facts.Unset.Select(each => each.Name) }, Origins = { facts.Origins },
            Gaps = new GapMarks { Marks = { gaps.Select(gap => gap.Mark) } },
        };
        edit?.Invoke(put.PutStack);
        return [.. cluster.DoAsScript(put).Where(finding => finding.Id.Length > 0)];
    }
}
