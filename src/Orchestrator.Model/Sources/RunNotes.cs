namespace Orchestrator.Model.Sources;

/// <summary>Keeps the findings of a run within their limits. Their texts come from the files of a repository.</summary>
public static class RunNotes
{
    public const int MaxWarnings = 10;
    private const int MaxNeeds = 200, MaxPaths = 50, MaxNameLength = 520, MaxTextLength = 400;

    public static RunFindings Merge(RunFindings? known, RunFindings added)
    {
        var all = new RunFindings();
        all.MergeFrom(known);
        all.MergeFrom(added);
        return new RunFindings
        {
            Needs = { all.Needs.Select(Clean).DistinctBy(need => (need.Kind, need.Name)).Take(MaxNeeds) },
            Warnings = { all.Warnings.Select(text => GitRuns.Clean(text, MaxTextLength)).Distinct().Take(MaxWarnings) },
            Unwritten = { all.Unwritten.Where(path => path.Length <= MaxNameLength).Distinct().Take(MaxPaths) },
        };
    }

    private static StackNeed Clean(StackNeed need) => new StackNeed
    {
        Kind = need.Kind, Name = GitRuns.Clean(need.Name, MaxNameLength),
        Place = GitRuns.Clean(need.Place, MaxTextLength),
    };
}
