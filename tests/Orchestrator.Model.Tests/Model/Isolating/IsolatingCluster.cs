using Orchestrator.Model;

namespace Orchestrator.Tests.Model.Isolating;

internal static class IsolatingCluster
{
    /// <summary>Describes an agent that offers "user", and "sandbox" unless there is an obstacle.</summary>
    public static NodeDescription Agent(string obstacle = "") => new NodeDescription(Specs.Node(4, 8192))
    {
        LimitsEgress = true, KeepsStandbys = true,
        Isolations =
        {
            new IsolationTrial { Level = Isolation.User },
            new IsolationTrial { Level = Isolation.Sandbox, Obstacle = obstacle },
        },
    };

    /// <param name="isCurrent">True for an agent that changes the egress lists of running replicas.</param>
    public static void Offer(this FakeCluster cluster, string node, string obstacle = "", bool isCurrent = false)
    {
        if (!cluster.State.Nodes.ContainsKey(node))
            cluster.AddNode(node);
        var put = new PutNode { Id = node, Hostname = node, Description = Agent(obstacle) };
        put.Description.ChangesEgress = isCurrent;
        cluster.Do(new Operation { PutNode = put });
    }

    public static ServiceSpec At(this ServiceSpec spec, Isolation level) =>
        spec.With(own => own.Container.Isolation = level);

    public static Operation Demand(DemandsUpdate demands, string stack = "shop") => new Operation
    {
        ChangeAccounts =
            new ChangeAccounts { UpdatePolicy = new UpdatePolicyRequest { Stack = stack, Demands = demands } },
    };

    public static Operation Demand(Isolation level) => Demand(new DemandsUpdate { Isolation = level });
}
