using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

/// <summary>Two commits are deployed, and the plan of a third one awaits approval.</summary>
public sealed class ApprovalTests
{
    private readonly SourceCluster _git = SourceCluster.Following();

    public ApprovalTests()
    {
        foreach (var image in new[] { "first", "second" })
        {
            _git.Push($"shop={image}");
            _git.Deploy(SourceCluster.Shop(image));
            _git.Cluster.Settle(2000);
        }
        _git.Edit(source => source.Settings.NeedsApproval = true);
        _git.Push("shop=third");
        Plan();
    }

    [Theory, InlineData("scale"), InlineData("undo"), InlineData("remove")]
    public void A_change_of_one_service_needs_a_new_plan(string step)
    {
        var undo = new SteerRollout { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo };
        Assert.Null(_git.Act(null, step switch
        {
            "scale" => Specs.Scale("shop/web", 4),
            "undo" => new Operation { SteerRollout = undo },
            _ => new Operation { RemoveService = new RemoveService { ServiceId = "shop/web" } },
        }));

        Assert.Contains("is outdated", Approve()?.Message);
        _git.Do(new ChangeSource { Queue = SourceSteps.FindNeeded(_git.State, _git.Source, [], 0).Single() });
        Plan();
        Assert.Null(Approve());
    }

    [Theory]
    [InlineData(GitProblemKind.Rewritten, true)]
    [InlineData(GitProblemKind.NoRef, true)]
    [InlineData(GitProblemKind.Unreachable, false)]
    public void A_withdrawn_commit_cannot_be_approved(GitProblemKind kind, bool isRefused)
    {
        _git.Do(new ChangeSource { SetProblem = new GitProblem { Kind = kind, Message = "trouble" } });

        Assert.Equal(isRefused, Approve() is not null);
    }

    [Theory, InlineData("smtp", true), InlineData("other", false)]
    public void A_new_content_of_a_secret_needs_a_new_plan(string name, bool isOutdated)
    {
        var smtp = new SecretSpec { Name = "smtp", ExternalName = "smtp" };
        _git.Apply(null, SourceCluster.Shop("second").With(spec => spec.Secrets.Add(smtp)));
        _git.Push("shop=fourth");
        Plan();

        var put = new PutSecret { Secret = new Secret { Name = name, Version = "2" }, Replace = true };
        Assert.Null(_git.Act(null, new Operation { PutSecret = put }));

        Assert.Equal(isOutdated, Approve() is not null);
    }

    private void Plan()
    {
        _git.Begin();
        _git.End(GitRunState.AwaitsApproval);
    }

    private Refusal? Approve() =>
        _git.Change(new ChangeSource { Approve = new GitRun { Number = _git.Last().Number, ApprovedBy = "ann" } });
}
