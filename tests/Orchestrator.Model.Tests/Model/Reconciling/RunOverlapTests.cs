using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>The key <c>overlap</c> also holds for a run that a user starts.</summary>
public sealed class RunOverlapTests
{
    private readonly FakeCluster _cluster = new RiskyCluster().Cluster;

    [Fact]
    public void Forbid_refuses_a_run_beside_another()
    {
        Begin(Overlap.Forbid);
        var change = new Change { NowMs = _cluster.NowMs, Operations = { Run("second") } };

        var result = _cluster.State.Apply(change, _cluster.State.Revision + 1, _cluster.State.Term).Result;

        Assert.Contains("shop/job@first has not ended", result.Refusal?.Message);
    }

    [Theory, InlineData(Overlap.Replace, RunState.RunStopping), InlineData(Overlap.Allow, RunState.RunActive)]
    public void Replace_stops_the_earlier_run(Overlap overlap, RunState state)
    {
        Begin(overlap);

        _cluster.Do(Run("second"));

        Assert.Equal(state, _cluster.State.Services["shop/job@first"].Run.State);
    }

    private void Begin(Overlap overlap)
    {
        _cluster.Apply(Specs.Service("job").With(spec =>
        {
            spec.Job = new JobSpec { Cron = new CronSpec { Schedule = "@daily", Overlap = overlap } };
            spec.Restart = new RestartPolicy { Condition = RestartCondition.None };
        }));
        _cluster.Do(Run("first"));
    }

    private static Operation Run(string suffix) =>
        new Operation { StartRun = new StartRun { ServiceId = "shop/job", Suffix = suffix } };
}
