using System.Text;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Sources;

namespace Orchestrator.Cli.Sources;

/// <summary>Describes sources and their runs for people.</summary>
internal static class SourceText
{
    public static string StateOf(GitRun run) => run.State switch
    {
        GitRunState.AwaitsApproval => "awaits approval",
        GitRunState.Failed when run.RolledBack => "rolled back",
        _ => $"{run.State}".ToLowerInvariant(),
    };

    public static string FollowedBy(GitSettings settings)
    {
        if (settings.Tags.Length > 0)
            return $"tags {settings.Tags}";
        return settings.Branch.Length > 0 ? $"branch {settings.Branch}" : "the default branch";
    }

    public static Table List(IEnumerable<SourceStatus> sources)
    {
        var table = new Table("NAME", "REPOSITORY", "FOLLOWS", "COMMIT", "STACKS", "STATE");
        foreach (var status in sources)
            table.Add(
                status.Source.Name, status.Source.Settings.Url, FollowedBy(status.Source.Settings),
                NameOf(status.Source.Head), $"{status.Source.Stacks.Count(stack => !stack.Vanished)}", StateOf(status));
        return table;
    }

    public static Table ListRuns(IEnumerable<GitRun> runs)
    {
        var table = new Table("RUN", "TIME", "STACK", "COMMIT", "AUTHOR", "STATE", "MESSAGE");
        foreach (var run in runs)
            table.Add(
                $"{run.Number}", Times.Of(run.CreatedMs), run.Stack.Length > 0 ? run.Stack : "-", NameOf(run.Commit),
                run.Commit.Author.Split(" <")[0], StateOf(run), run.Message);
        return table;
    }

    public static string Describe(SourceStatus status)
    {
        var (source, text) = (status.Source, new StringBuilder());
        foreach (var (label, value) in FactsOf(status).Where(fact => fact.Value.Length > 0))
            text.Append(label.PadRight(12)).Append(Text.OneLine(value)).Append('\n');
        var stacks = new Table("STACK", "DIRECTORY", "DEPLOYED", "LAST RUN", "STATE");
        foreach (var stack in source.Stacks)
            stacks.Add(
                stack.Name, stack.Directory, NameOf(stack.Deployed), $"{source.LastRunOf(stack.Name)?.Number}",
                StateOf(status, stack));
        var pulls = source.Pulls.Count > 0 ? $"\n{ListPulls(source).Render(0)}" : "";
        return $"{text}\n{stacks.Render(0)}{pulls}{string.Concat(status.Findings.Select(f => $"\n{Describe(f)}"))}";
    }

    public static string Describe(Finding finding) =>
        $"problem: {Text.OneLine(finding.Problem)}\n remedy: {Text.OneLine(finding.Remedy)}\n";

    /// <summary>Returns the keys that the user of a new source needs, with the next step.</summary>
    public static string Welcome(GitSource source)
    {
        var (keys, settings) = (source.Keys, source.Settings);
        var text = $"source {source.Name} follows {FollowedBy(settings)} of {settings.Url}\n"
            + string.Concat(keys.HostKeys.Select(key => $"pinned host key: {HostKeys.Describe(key)}\n"))
            + $"key for SOPS: {keys.AgeRecipients[0]}\n";
        if (keys.DeployKey.Length > 0)
            text += $"Add this deploy key to the repository, without write access:\n{keys.DeployKey}\n";
        return text + $"The cluster deploys by itself. To watch that, run: orc git sync {source.Name}";
    }

    private static Table ListPulls(GitSource source)
    {
        var table = new Table("REQUEST", "COMMIT", "PREVIEW", "LAST RUN", "STATE", "TITLE");
        foreach (var pull in source.Pulls.Reverse())
            foreach (var run in source.RunsOf(pull.Number).Where(each => each.Commit.Id == pull.Commit)
                .GroupBy(each => each.Stack).Select(runs => runs.Last()).DefaultIfEmpty())
                table.Add(
                    $"{pull.Number}{(pull.IsFork ? " (fork)" : "")}", GitRuns.Shorten(pull.Commit),
                    run is { Stack.Length: > 0 } ? run.Stack : "-", run is null ? "-" : $"{run.Number}",
                    run is null ? StateOf(pull) : StateOf(run), pull.Title);
        return table;
    }

    private static string StateOf(GitPull pull) => pull.Read == pull.Commit ? "no run" : "not read yet";

    private static (string Label, string Value)[] FactsOf(SourceStatus status)
    {
        var (source, settings) = (status.Source, status.Source.Settings);
        return
        [
            ("repository", settings.Url), ("follows", $"{FollowedBy(settings)}{(source.Paused ? " (paused)" : "")}"),
            ("directory", settings.Directory), ("files", string.Join(", ", settings.Files)),
            ("profiles", string.Join(", ", settings.Profiles)), ("env files", string.Join(", ", settings.EnvFiles)),
            ("preview env", string.Join(", ", settings.PreviewEnvFiles)),
            ("options", string.Join(", ", SwitchesOf(source))), ("rights of", status.Owner),
            ("polls", $"every {Amount.Time(SourceRules.IntervalOf(settings))}"
                + (status.PolledMs > 0 ? $", last at {Times.Of(status.PolledMs)}" : "")),
            ("commit", source.Head is { } head ? $"{NameOf(head)} by {head.Author}: {head.Subject}" : "none yet"),
            .. source.Keys.HostKeys.Select(key => ("host key", HostKeys.Describe(key))),
            .. source.Keys.AgeRecipients.Select((key, index) => (index == 0 ? "age key" : "earlier key", key)),
        ];
    }

    private static IEnumerable<string> SwitchesOf(GitSource source) => new (bool IsOn, string Word)[]
    {
        (source.Settings.NeedsApproval, "approve"), (source.Settings.RepairsDrift, "repair"),
        (source.Settings.Rehearses, "rehearse"), (source.Settings.KeepsFailed, "keep failed"),
        (source.Keys.HasToken, "token"),
        (source.Keys.HasWebhook, "webhook"), (source.Settings.Previews, "previews"),
        (source.Settings.PreviewsUseSops, "preview sops"), (source.Settings.PreviewsForks, "preview forks"),
        (source.Settings.PreviewsPostStatuses, "preview statuses"),
        (source.Settings.PreviewBots.Count > 0, $"preview bots {string.Join(' ', source.Settings.PreviewBots)}"),
    }.Where(each => each.IsOn).Select(each => each.Word);

    private static string NameOf(GitCommit? commit) => commit is null ? "-" : GitRuns.NameOf(commit);

    private static string StateOf(SourceStatus status)
    {
        if (status.Source.Paused)
            return "paused";
        if (status.Findings is [var first, ..])
            return $"{first.Problem}{(status.Findings.Count > 1 ? $" (and {status.Findings.Count - 1} more)" : "")}";
        if (status.Source.Runs.LastOrDefault(run => run.Pull is null && !run.HasEnded()) is { } open)
            return $"run {open.Number}: {StateOf(open)}";
        return status.Source.Head is null ? "reading" : "up to date";
    }

    private static string StateOf(SourceStatus status, GitStack stack)
    {
        if (!stack.IsDeployable())
            return stack.Vanished ? "no directory" : "not deployed";
        if (status.Source.LastCommitRunOf(stack.Name) is var last && last?.State != GitRunState.Succeeded)
            return last is null ? "not read yet" : StateOf(last);
        if (status.Drifts.All(drift => drift.Stack != stack.Name))
            return "up to date";
        return stack.HeldBy.Length == 0 ? "drifted" : $"held by {stack.HeldBy}";
    }
}
