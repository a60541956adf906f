using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Model.Sleeping;

/// <summary>A cluster whose nodes keep real ledgers, and whose leader follows the real plan.</summary>
internal sealed class SleepStory
{
    public const long IdleMs = 5000;

    private readonly Dictionary<string, SleepLedger> _ledgers = [];

    public SleepStory(bool hasShippedTimes = false)
    {
        Cluster = new FakeCluster { HasShippedTimes = hasShippedTimes };
        AddNode("a");
        AddNode("b");
    }

    public FakeCluster Cluster { get; }

    public ClusterState State => Cluster.State;

    /// <summary>The nodes that get no endpoints, so that their reports stay as they are.</summary>
    public HashSet<string> Stuck { get; } = [];

    /// <summary>The services to which node a has an open connection.</summary>
    public HashSet<string> Open { get; } = [];

    public HashSet<string> Held { get; } = [];

    /// <summary>The use that node a reports for the services in <see cref="Open"/>.</summary>
    public SleepUse? Use { get; set; }

    public SleepPlan Plan => new SleepPlan(
        State, new SleepFacts(_ledgers.ToDictionary(l => l.Key, l => l.Value.Report()), Held), Cluster.NowMs);

    public List<Finding> Findings =>
        [.. WorkloadChecks.Of(State, Cluster.NowMs), .. WorkloadChecks.Unserved(State, Cluster.NowMs)];

    public Service this[string name] => State.Services[$"shop/{name}"];

    public static ServiceSpec Sleeper(string name, int replicas = 1, string image = "app") =>
        Specs.Service(name, replicas, image).With(spec => spec.Sleep = new SleepSpec { AfterMs = IdleMs });

    public static ServiceSpec Needing(ServiceSpec spec, string other) => spec.With(_ => spec.DependsOn.Add(
        new Dependency { Service = other, Required = true, Condition = DependencyCondition.ServiceHealthy }));

    public void AddNode(string name)
    {
        Cluster.AddNode(name);
        _ledgers[name] = new SleepLedger();
    }

    public void Apply(params ServiceSpec[] services) =>
        Cluster.Do(Specs.Put(Specs.Stack("shop", services).WithItsVolumes()));

    public void ApplyAndSleep(params ServiceSpec[] services)
    {
        Apply(services);
        Until(() => services.Where(spec => spec.Sleep is not null).All(spec => Rests(spec.Name)));
    }

    public bool Rests(string name) => this[name].IsAsleep() && Cluster.Live(name).Count == 0;

    public SleepPhase PhaseOf(string name) => this[name].Sleep.Phase;

    public void Request(string name, string node = "a") => _ledgers[node].Want($"shop/{name}", Cluster.NowMs);

    public void Decide()
    {
        if (Plan.Next() is { Count: > 0 } operations)
            Cluster.Do(operations);
    }

    public void Step()
    {
        Cluster.Step();
        foreach (var (node, ledger) in _ledgers.Where(entry => !Stuck.Contains(entry.Key)))
            foreach (var service in State.Services.Values)
                Look(node, ledger, service);
        Decide();
    }

    public void Pass(long ms)
    {
        for (var untilMs = Cluster.NowMs + ms; Cluster.NowMs < untilMs;)
            Step();
    }

    public void Until(Func<bool> condition)
    {
        for (var steps = 0; !condition(); steps++)
        {
            Assert.True(steps < 2000, string.Join('\n', State.Services.Values.Select(Plan.Explain)));
            Step();
        }
    }

    public void Until(string name, SleepPhase phase) => Until(() => PhaseOf(name) == phase);

    public ServiceCondition ConditionOf(string name)
    {
        var status = ServiceCounts.StatusOf(State, this[name]);
        ServiceHealth.Judge(State, status, Cluster.NowMs);
        return status.Condition;
    }

    private void Look(string node, SleepLedger ledger, Service service)
    {
        ledger.Follow(service.Id, EndpointView.Compute(State, service), Cluster.NowMs);
        if (node == "a" && Open.Contains(service.Name))
            ledger.Use(service.Id, Cluster.NowMs, Use);
        ledger.Looked(service.Id, service.Sleep?.Revision ?? 0, Cluster.NowMs);
    }
}
