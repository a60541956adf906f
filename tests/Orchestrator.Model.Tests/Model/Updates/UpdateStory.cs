using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Updates;

/// <summary>The stack "shop", whose services run the digest "a". The test does the leader's work.</summary>
internal sealed class UpdateStory
{
    public const long HourMs = 3_600_000, PauseMs = 60_000;

    public UpdateStory(params ServiceSpec[] services)
    {
        Cluster.AddNode("n1");
        Apply(services.Length > 0 ? services : [Followed("web")]);
        Cluster.Skip(PauseMs);
    }

    public FakeCluster Cluster { get; } = new FakeCluster();

    public Service Web => this["web"];

    public Service this[string name] => Cluster.State.Services[$"shop/{name}"];

    public IReadOnlyList<StackApply> Applies => Cluster.State.Histories["shop"].Applies;

    public IEnumerable<Finding> Findings => WorkloadChecks.Of(Cluster.State, Cluster.NowMs);

    public static ServiceSpec Followed(string name, string digest = "a", string window = "") =>
        Specs.Service(name).WithDigest(digest, [])
            .With(spec => spec.AutoUpdate = new AutoUpdate { MinAgeMs = HourMs, Window = window });

    public string DigestOf(string name = "web") => this[name].Spec.Container.ImageDigest;

    public UpdatePlan Plan(string digest, string name = "web") =>
        UpdatePlan.Of(Cluster.State, this[name], digest, Cluster.NowMs, PauseMs);

    public void See(string digest, string name = "web") => Cluster.Do(new Operation
    {
        NoteImage = new NoteImage { ServiceId = this[name].Id, Image = "app", Digest = digest },
    });

    public Operation Update(string digest, string name = "web", bool isAutomatic = true) =>
        new NewImage(digest, [], [], IsSame: false).Update(
            Cluster.State, this[name], new UpdateImage { IsAutomatic = isAutomatic, AppliedBy = "cluster:update" });

    public void Finish(string digest, string name = "web")
    {
        Cluster.Do(Update(digest, name));
        Cluster.Settle(2000);
    }

    /// <summary>Lets the first replica with the new digest crash.</summary>
    public void Fail(string digest, string name = "web", bool isSaved = false)
    {
        var update = Update(digest, name);
        update.UpdateImage.IsSaved = isSaved;
        Cluster.Do(update);
        Replica? Find() => Cluster.Live(name).Find(r => r.Spec.Container.ImageDigest == digest && r.IsServing());
        for (var steps = 0; Find() is null; steps++)
        {
            Assert.True(steps < 100, "the new digest does not start");
            Cluster.Step();
        }
        Cluster.End(Find()!, 1);
        Cluster.Settle(2000);
    }

    public void Apply(params ServiceSpec[] services)
    {
        Cluster.Do(Put(Specs.Stack("shop", services).WithItsVolumes()));
        Cluster.Settle(2000);
    }

    public Refusal? Undo() => Cluster.Propose(new Operation
    {
        SteerRollout = new SteerRollout { ServiceId = Web.Id, Verb = RolloutVerb.RolloutUndo },
    }).Refusal;

    public void Revert(int number) => Revert(new WayBack(Cluster.State, Applies[number - 1]).Plan());

    public void Revert(ReturnPlan plan)
    {
        var put = Put(plan.Spec);
        put.PutStack.MergeFrom(new PutStack { Reverts = true, SkippedJobs = { plan.SkippedJobs } });
        Cluster.Do(put);
        Cluster.Settle(2000);
    }

    public Operation Put(StackSpec spec) => new Operation
    {
        PutStack = new PutStack
        {
            Spec = spec, AppliedBy = "ann",
            ExpectedRevision = Cluster.State.Stacks.GetValueOrDefault("shop")?.Revision ?? 0,
        },
    };
}
