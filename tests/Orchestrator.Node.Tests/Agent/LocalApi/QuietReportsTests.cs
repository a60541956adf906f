using Orchestrator.Agent.LocalApi;
using Orchestrator.Engine.Building;
using Xunit;

namespace Orchestrator.Tests.Agent.LocalApi;

public sealed class QuietReportsTests
{
    private static readonly StepReport s_step = new(3, "0", 1, 1, "RUN make", 2);

    private readonly QuietReports _reports = new();

    [Theory]
    [InlineData(StepState.Cached, true)]
    [InlineData(StepState.Done, true)]
    [InlineData(StepState.Failed, false)]
    public void Only_a_failure_is_reported_at_once(StepState end, bool isHeld)
    {
        Assert.True(_reports.TryHold(s_step));
        Assert.Equal(isHeld, _reports.TryHold(s_step with { State = end }));
    }

    [Fact]
    public void A_step_is_reported_once_before_its_output()
    {
        var sent = new List<StepReport>();
        _reports.TryHold(s_step);
        _reports.TryHold(s_step with { Id = 4 });
        _reports.Release(3, sent.Add);
        _reports.Release(3, sent.Add);
        Assert.Equal([s_step], sent);
    }

    [Fact]
    public void Late_output_does_not_replace_the_report_of_a_failure()
    {
        _reports.TryHold(s_step);
        _reports.TryHold(s_step with { State = StepState.Failed });
        _reports.Release(3, report => Assert.Fail($"{report} was sent"));
    }
}
