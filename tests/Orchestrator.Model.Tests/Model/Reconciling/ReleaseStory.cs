using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>The stack "shop", applied from a plain file. The test does the work of the leader's loop for rollbacks.
/// </summary>
internal sealed class ReleaseStory
{
    public ReleaseStory(params ServiceSpec[] services)
    {
        Cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });
        Cluster.AddNode("a");
        Apply(services);
    }

    public FakeCluster Cluster { get; } = new FakeCluster();

    public FailedRelease? Failure => FailedRelease.Find(Cluster.State, "shop");

    /// <summary>The services that are not being removed, such as "web=one".</summary>
    public string Images => string.Join(' ', Cluster.State.Services.Values.Where(service => !service.Removing)
        .Select(service => $"{service.Name}={service.Spec.Container.Image}"));

    public Service this[string name] => Cluster.State.Services[$"shop/{name}"];

    public static ServiceSpec Plain(string name, string image = "one") =>
        Specs.Service(name, image: image).With(spec => spec.Restart = new RestartPolicy());

    public void Put(params ServiceSpec[] services)
    {
        var spec = Specs.Stack("shop", services).WithItsVolumes();
        RecommendedDefaults.Fill(spec, new WrittenKeys());
        Cluster.Do(new Operation
        {
            PutStack = new PutStack { Spec = spec, AppliedBy = "ann", RollbackRights = RollbackRights.Owner },
        });
    }

    public void Apply(params ServiceSpec[] services)
    {
        Put(services);
        Cluster.Settle(6000);
    }

    public void TakeBack()
    {
        var plan = Failure!.Plan;
        Cluster.Do(new Operation
        {
            PutStack = new PutStack
            {
                Spec = plan.Spec, AppliedBy = FailedRelease.User, Reverts = true, Failure = plan.Failure,
                SkippedJobs = { plan.SkippedJobs }, Unstarted = { plan.Unstarted },
            },
        });
        Cluster.Settle(6000);
    }

    /// <summary>Lets the replica of a service run for a time, and then end.</summary>
    public void End(string service, long afterMs, int exitCode = 1)
    {
        StepUntil(() => Cluster.Live(service).Exists(replica => replica.IsServing()));
        Cluster.Skip(afterMs);
        Cluster.End(Cluster.Live(service)[^1], exitCode);
        Cluster.Step();
    }

    public void StepUntil(Func<bool> isReached)
    {
        for (var steps = 0; !isReached(); steps++)
        {
            Assert.True(steps < 1000, "the state is not reached");
            Cluster.Step();
        }
    }

    /// <summary>Returns the names of the services that have a route, each with its number of backends.</summary>
    public string Routed() => string.Join(' ', EndpointView.Compute(Cluster.State).Where(each => each.Http.Count > 0)
        .Select(each => $"{each.Name}:{each.Networks[0].Backends.Count}"));
}
