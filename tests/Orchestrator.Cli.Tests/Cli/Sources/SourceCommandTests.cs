using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli.Sources;

public sealed class SourceCommandTests
{
    private const string Url = "git@forge.invalid:acme/My-Shop.git";

    private readonly ScriptedSources _cluster = new ScriptedSources();

    [Theory]
    [InlineData("", "my-shop . my-shop")]
    [InlineData("--name live", "live . live")]
    [InlineData("--directory ./apps/Web/", "my-shop apps/Web web")]
    [InlineData("--directory stacks/*", "my-shop stacks/* ")]
    [InlineData("--directory stacks/* --stack test-", "my-shop stacks/* test-")]
    public async Task The_names_follow_from_the_address(string options, string expected)
    {
        var result = await _cluster.OrcAsync(
            ["add", Url, .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);

        var sent = _cluster.Sent!;
        Assert.Equal(expected, $"{sent.Name} {sent.Settings.Directory} {sent.Settings.Stack}");
        Assert.Contains("\necdsa-sha2-nistp256 AAAA orc-shop\n", result.Output);
    }

    [Theory]
    [InlineData("https://ann:hunter2@forge.invalid/shop")]
    [InlineData($"{Url} --token-file hunter2")]
    public async Task A_password_in_an_argument_is_refused_and_not_repeated(string arguments)
    {
        var result = await _cluster.OrcAsync(["add", .. arguments.Split(' ')]);

        Assert.Equal((2, null), (result.ExitCode, _cluster.Sent));
        Assert.DoesNotContain("hunter2", result.Error);
    }

    [Fact]
    public async Task A_change_keeps_the_settings_that_it_does_not_name()
    {
        var known = _cluster.Status.Source.Settings;
        (known.Branch, known.NeedsApproval, known.RepairsDrift) = ("main", true, true);
        known.Profiles.Add("tools");
        known.Files.Add("prod.yaml");

        var result = await _cluster.OrcAsync(
            "set", "shop", "--tags", "1.x", "--approve=false", "--profile", "", "--token-file", "-");

        var expected = new GitSettings(known) { Branch = "", Tags = "1.x", NeedsApproval = false };
        expected.Profiles.Clear();
        Assert.Equal("", result.Error);
        Assert.Equal((expected, "from-input", 7UL),
            (_cluster.Sent!.Settings, _cluster.Sent.Token, _cluster.Sent.SettingsRevision));
    }

    [Theory]
    [InlineData(GitRunState.Succeeded, false, 0)]
    [InlineData(GitRunState.Failed, false, 1)]
    [InlineData(GitRunState.Succeeded, true, 1)]
    public async Task The_exit_code_of_sync_tells_whether_the_newest_commit_runs(
        GitRunState last, bool hasProblem, int exitCode)
    {
        _cluster.Status.Source.Runs.Add(new GitRun { Number = 1, Stack = "shop", State = last });
        _cluster.Status.Source.Problem = hasProblem ? new GitProblem() : null;

        Assert.Equal(exitCode, (await _cluster.OrcAsync("sync", "shop")).ExitCode);
    }

    [Fact]
    public async Task Drift_is_printed_as_a_plan()
    {
        _cluster.Status.Source.Stacks[0].Deployed = new GitCommit();
        var action = new PlannedAction
        {
            Verb = PlannedVerb.Update, Kind = "service", Name = "web", Fields = { "replicas: 3 -> 1" },
        };
        _cluster.Status.Drifts.Add(new StackDrift { Stack = "shop", Actions = { action } });

        var result = await _cluster.OrcAsync("diff", "shop");

        Assert.Equal("stack shop:\n  ~ update service web\n      replicas: 3 -> 1\n", result.Output);
    }
}
