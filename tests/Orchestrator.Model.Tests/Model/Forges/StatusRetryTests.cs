using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Xunit;

namespace Orchestrator.Tests.Model.Forges;

public sealed class StatusRetryTests
{
    private static readonly GitSource s_source =
        new(CommitStatusTests.SourceWith("old:web:Failed new:web:Failed")) { Head = new GitCommit { Id = "new" } };
    private static readonly CommitStatus s_new = CommitStatuses.Due(s_source)[0];
    private static readonly CommitStatus s_old = CommitStatuses.Due(s_source)[1];

    [Theory]
    [InlineData(201, "", null)]
    [InlineData(400, "Cannot transition status via :run from :running", null)]
    [InlineData(400, "name is too long", StatusFault.Commit)]
    [InlineData(422, "No commit found for SHA", StatusFault.Commit)]
    [InlineData(301, "", StatusFault.Address)]
    [InlineData(401, "", StatusFault.Token)]
    [InlineData(403, "Resource not accessible", StatusFault.Token)]
    [InlineData(403, "API rate limit exceeded", StatusFault.Down)]
    [InlineData(409, "Another update is in progress", StatusFault.Down)]
    [InlineData(502, "", StatusFault.Down)]
    public void An_answer_names_the_fault(int status, string text, StatusFault? fault) =>
        Assert.Equal(fault, StatusFailure.Of(status, text, null)?.Fault);

    [Theory]
    [InlineData(1, 1000, false)]
    [InlineData(2, 2000, false)]
    [InlineData(3, 4000, true)]
    [InlineData(100, 300_000, true)]
    public void A_dead_forge_is_asked_ever_less_often(int failures, long pauseMs, bool isReported)
    {
        var retries = Fail(s_new, StatusFault.Down, failures);

        Assert.Equal((pauseMs, pauseMs), (retries.ReadyMs(s_new), retries.ReadyMs(s_old)));
        Assert.Equal(isReported ? "failure 2" : null, retries.Lasting?.Reason);
        Assert.Equal(0, retries.Hurry().ReadyMs(s_new));
        Assert.Null(retries.AfterSuccess(s_new).Lasting);
        Assert.Null(retries.Keep([]).Lasting);
    }

    [Fact]
    public void A_commit_that_the_forge_has_lost_delays_no_other_and_is_no_problem()
    {
        var retries = Fail(s_old, StatusFault.Commit, 5);

        Assert.Equal((0, 16_000), (retries.ReadyMs(s_new), retries.ReadyMs(s_old)));
        Assert.Null(retries.Lasting);
        Assert.Equal(0, retries.Keep([s_new]).ReadyMs(s_old));
        Assert.NotNull(Fail(s_new, StatusFault.Commit, 5).Lasting);
    }

    [Fact]
    public void A_refused_branch_delays_no_preview_and_stays_a_problem()
    {
        var (retries, preview) = (Fail(s_new, StatusFault.Branch, 3), s_old with { Branch = "try" });

        Assert.Equal((4000, 4000, 0), (retries.ReadyMs(s_new), retries.ReadyMs(s_old), retries.ReadyMs(preview)));
        Assert.Contains("role Maintainer", retries.AfterSuccess(preview).Lasting?.ToFinding(s_source)?.Remedy);
        Assert.Null(retries.AfterSuccess(s_old).Lasting);
    }

    [Theory]
    [InlineData(60, 60_000)]
    [InlineData(1_000_000, 3_600_000)]
    public void A_rate_limit_holds_also_after_a_new_commit(int seconds, long pauseMs)
    {
        var failure = StatusFailure.Of(403, "", TimeSpan.FromSeconds(seconds))!;

        Assert.Equal(pauseMs, new StatusRetries().AfterFailure(s_source, s_new, failure, 0).Hurry().ReadyMs(s_new));
    }

    [Theory]
    [InlineData(StatusFault.Token, GitProblemKind.NoRef, "orc git set shop --token-file FILE")]
    [InlineData(StatusFault.Token, GitProblemKind.Denied, null)]
    [InlineData(StatusFault.Down, GitProblemKind.Unreachable, null)]
    [InlineData(StatusFault.PlainHttp, GitProblemKind.Unreachable, "orc git set shop --allow-http")]
    public void One_cause_is_one_problem(StatusFault fault, GitProblemKind problem, string? remedy)
    {
        var source = new GitSource(s_source) { Problem = new GitProblem { Kind = problem } };

        var finding = new StatusFailure(fault, "no").ToFinding(source);

        Assert.Equal(remedy is null, finding is null);
        Assert.Contains(remedy ?? "", finding?.Remedy ?? "");
    }

    private static StatusRetries Fail(CommitStatus status, StatusFault fault, int times) =>
        Enumerable.Range(0, times).Aggregate(new StatusRetries(), (retries, count) =>
            retries.AfterFailure(s_source, status, new StatusFailure(fault, $"failure {count}"), 0));
}
