using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>The defaults never do worse than stop-first and a pause.</summary>
public sealed class DefaultRolloutTests
{
    [Theory, InlineData(0, 6), InlineData(1000, 3)]
    public void A_quarter_of_the_replicas_start_first_and_more_when_those_have_held(long delayMs, int most)
    {
        ServiceSpec Paced(string image) =>
            Resolve(Web(image, 10))[0].With(web => web.Update.DelayMs = delayMs);
        var story = new UpdateStory(Paced("one"));
        var serving = Watch(story, state => Serving(state).Count());
        var starting = Watch(story, state => state.Replicas.Values.Count(r => r.State() < ReplicaState.Running));

        story.Apply(Paced("two"));

        Assert.Equal((10, most, false), (serving.Min(), starting.Max(), story.Web.IsUnderWay()));
        Assert.Equal(3, starting.First(count => count > 0));
    }

    [Fact]
    public void Getting_them_and_returning_to_an_apply_without_them_replaces_no_replica()
    {
        var story = new UpdateStory(Web("one"), Database());
        var before = story.Cluster.State.Replicas.Keys.ToList();

        story.Apply(Resolve(Web("one"), Database()));
        Assert.Equal(StableIdentity.FenceAfterMsMax, story["db"].Spec.FenceAfterMs);
        story.Apply(Web("one"), Database());

        Assert.Equal(before, story.Cluster.State.Replicas.Keys);
    }

    [Theory, InlineData(1), InlineData(8)]
    public void Without_room_one_replica_at_a_time_stops_first(int replicas)
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a", cpus: replicas);
        cluster.Apply(Resolve(Web("one", replicas).Reserve(1, 1)));
        cluster.Settle(2000);
        var serving = new List<int>();
        cluster.Applied += state => serving.Add(Serving(state).Count());

        cluster.Apply(Resolve(Web("two", replicas).Reserve(1, 1)));
        cluster.Settle(2000);

        Assert.Equal((replicas - 1, false), (serving.Min(), cluster.State.Services["shop/web"].IsUnderWay()));
    }

    [Fact]
    public void Two_services_that_want_the_last_room_are_both_updated()
    {
        static ServiceSpec[] Both(string image) => Resolve(
            Web(image).Reserve(1, 1), Specs.Service("api", image: image).Route("api.test").Reserve(1, 1));
        var cluster = new FakeCluster();
        cluster.AddNode("a", cpus: 3);
        cluster.Apply(Both("one"));
        cluster.Settle(2000);

        cluster.Apply(Both("two"));

        Assert.DoesNotContain(cluster.State.Replicas.Values, replica => replica.HasNoPlace());
        cluster.Settle(2000);
        Assert.DoesNotContain(cluster.State.Services.Values, service => service.IsUnderWay());
    }

    [Theory, InlineData(false, "two"), InlineData(true, "one")]
    public void Only_the_written_key_lifts_the_guard_for_data(bool isWritten, string image)
    {
        ServiceSpec[] Release(string name) => Resolve(Web(name, 2).Mount("data").With(
            spec => spec.Update = isWritten ? new RolloutPolicy { FailureAction = FailureAction.Rollback } : null));
        var story = new UpdateStory(Release("one"));
        story.Cluster.Do(story.Put(Specs.Stack("shop", Release("two")).WithItsVolumes()));
        StepUntil(story, () => Serving(story.Cluster.State).Count(r => r.Spec.Container.Image == "two") == 2);

        story.Cluster.End(story.Cluster.Live("web")[^1], 1);
        story.Cluster.Step();

        Assert.Equal(image, story.Web.Spec.Container.Image);
    }

    [Theory, InlineData(false, "stuck"), InlineData(true, "one")]
    public void Only_the_written_key_stops_a_replica_that_may_be_converting_its_data(bool isWritten, string image)
    {
        ServiceSpec[] Release(string name) => Resolve(Web(name).Mount("data").With(
            spec => spec.Update = isWritten ? new RolloutPolicy { FailureAction = FailureAction.Rollback } : null));
        var story = new UpdateStory(Release("one"));
        story.Apply(Release("stuck"));
        var next = Assert.Single(story.Cluster.Live("web"));
        var observed = new Observed { State = ReplicaState.Running, Health = Health.Starting, StartedMs = 1 };
        story.Cluster.Do(new Operation
        {
            SetObserved = new SetObserved { ReplicaId = next.Id, NodeId = next.NodeId, Observed = observed },
        });

        story.Cluster.Skip(UpdateStory.HourMs);
        story.Cluster.Settle(2000);

        Assert.Equal(image, Assert.Single(story.Cluster.Live("web")).Spec.Container.Image);
        Assert.Equal(!isWritten, story.Web.IsPausedByFailure());
    }

    [Fact]
    public void An_undo_confirms_the_automatic_rollback_and_the_next_one_goes_further()
    {
        var story = FailThirdRelease(Resolve);

        Undo(story);
        Assert.Equal("two", story.Web.Spec.Container.Image);
        Undo(story);
        Assert.Equal("one", story.Web.Spec.Container.Image);
    }

    [Fact]
    public void A_stored_undo_without_the_confirmation_goes_back_from_an_automatic_rollback()
    {
        var story = FailThirdRelease(all =>
            [all[0].With(spec => spec.Update = new RolloutPolicy { FailureAction = FailureAction.Rollback })]);

        story.Undo();

        Assert.Equal("one", story.Web.Spec.Container.Image);
    }

    [Fact]
    public void The_rollback_of_the_stack_keeps_the_replica_that_serves()
    {
        var story = FailThirdRelease(Resolve);
        var replica = Assert.Single(story.Cluster.Live("web")).Id;

        story.Revert(EarlierApplies.FindLastUp(story.Cluster.State, story.Applies)!.Number);

        Assert.Equal(replica, Assert.Single(story.Cluster.Live("web")).Id);
    }

    [Fact]
    public void Requests_wait_through_a_crash_and_its_rollback()
    {
        var story = new UpdateStory(Resolve(Web("one").Mount("data")));
        var failing = Watch(story, state => EndpointView.Compute(state, state.Services["shop/web"])
            is { ReplacementMs: 0, Networks: [{ Backends: [] }] });

        story.Apply(Resolve(Web("bad").Mount("data")));

        Assert.True(story.Web.IsRollback());
        Assert.DoesNotContain(true, failing);
    }

    [Fact]
    public void No_way_back_runs_the_earlier_step_again()
    {
        static ServiceSpec[] Release(string image) => Resolve(
            Web(image).With(web => web.DependsOn.Add(new Dependency
            {
                Service = "web-pre-start-1", Condition = DependencyCondition.ServiceCompletedSuccessfully,
            })),
            Specs.Service("web-pre-start-1", image: "once").With(step =>
            {
                step.Restart = new RestartPolicy { Condition = RestartCondition.OnFailure };
                step.Container.Command.Add(image);
            }));
        var story = new UpdateStory(Release("one"));
        var earlier = Watch(story, state => state.ReplicasOf("shop/web-pre-start-1").All
            .Any(step => step.IsLive() && step.Spec.Container.Command[0] == "one"));

        story.Apply(Release("bad"));
        story.Revert(1);

        Assert.Equal("one", Assert.Single(Serving(story.Cluster.State)).Spec.Container.Image);
        Assert.DoesNotContain(true, earlier);
    }

    [Theory, InlineData("two", "two"), InlineData("bad", "one")]
    public void A_failure_during_the_update_of_a_dependency_gets_another_attempt(string image, string expected)
    {
        static ServiceSpec[] Release(string web, string db) => Resolve(
            Web(web).With(spec => spec.DependsOn.Add(new Dependency { Service = "db" })),
            Specs.Service("db", image: db));
        var story = new UpdateStory(Release("one", "one"));
        story.Cluster.Do(story.Put(Specs.Stack("shop", Release(image, "two"))));
        Replica? FindNew() => Serving(story.Cluster.State).FirstOrDefault(r => r.Spec.Container.Image == image);
        StepUntil(story, () => FindNew() is not null);

        story.Cluster.End(FindNew()!, 1);
        story.Cluster.Settle(40_000);

        Assert.Equal((expected, false), (story.Web.Spec.Container.Image, story.Web.IsUnderWay()));
    }

    [Fact]
    public void The_removal_of_a_lost_node_names_the_replica_that_may_still_run()
    {
        var story = new UpdateStory(Resolve(Web("one"), Database()));
        story.Cluster.Cut("n1");
        story.Cluster.Skip(120_000);
        story.Cluster.Settle();

        var warnings = HeldReplica.WarnOfRemoval(story.Cluster.State, story.Cluster.State.Nodes["n1"]);

        Assert.StartsWith("shop/db.1 may still run on n1, for up to ", Assert.Single(warnings));
    }

    private static UpdateStory FailThirdRelease(Func<ServiceSpec[], ServiceSpec[]> resolve)
    {
        var story = new UpdateStory(resolve([Web("one")]));
        story.Apply(resolve([Web("two")]));
        story.Apply(resolve([Web("bad")]));
        Assert.Equal("two", story.Web.Spec.Container.Image);
        return story;
    }

    private static void Undo(UpdateStory story)
    {
        var undo = new SteerRollout { ServiceId = story.Web.Id, Verb = RolloutVerb.RolloutUndo };
        undo.ConfirmsRollback = true;
        story.Cluster.Do(new Operation { SteerRollout = undo });
    }

    private static void StepUntil(UpdateStory story, Func<bool> isReached)
    {
        for (var steps = 0; !isReached(); steps++)
        {
            Assert.True(steps < 200, "the new version does not start");
            story.Cluster.Step();
        }
    }

    private static List<T> Watch<T>(UpdateStory story, Func<ClusterState, T> read)
    {
        var seen = new List<T>();
        story.Cluster.Applied += state => seen.Add(read(state));
        return seen;
    }

    private static IEnumerable<Replica> Serving(ClusterState state) =>
        state.ReplicasOf("shop/web").All.Where(r => r.IsServing() && r.Desired == DesiredState.DesiredRunning);

    private static ServiceSpec[] Resolve(params ServiceSpec[] services)
    {
        RecommendedDefaults.Fill(Specs.Stack("shop", services), new WrittenKeys());
        return services;
    }

    private static ServiceSpec Web(string image, int replicas = 1) =>
        Specs.Service("web", replicas, image).Route("shop.test");

    private static ServiceSpec Database() => Specs.Service("db").Mount("rows").With(db => db.StableIdentity = true);
}
