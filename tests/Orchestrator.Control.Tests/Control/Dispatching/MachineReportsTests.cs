using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Xunit;
using FakeCluster = Orchestrator.Tests.Model.FakeCluster;

namespace Orchestrator.Tests.Control.Dispatching;

/// <summary>A node can report details of its own machine within limits, but nothing about other nodes.</summary>
public sealed class MachineReportsTests
{
    private readonly MachineReports _reports = new();

    [Fact]
    public void Ports_of_programs_are_told_as_long_as_the_node_has_a_session()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("worker-1");
        var stack = Specs.Stack("shop", Specs.Service("git").With(s => s.Ports.Add(new PortSpec { Target = 1, Published = 22 })));
        _reports.Put("worker-1", new MachineReport { Programs = new() { Ports = { new ProgramPort { Port = 22, Program = "sshd" } } } }, _ => true);
        _reports.Put("gone", new MachineReport { Programs = new() { Ports = { new ProgramPort { Port = 22, Program = "sshd" } } } }, _ => true);
        Assert.Equal(
            [$"port 22 of shop/git does not answer on worker-1: {new PrivateText("sshd")} listens there"],
            _reports.TakenPortsOf(stack, cluster.State));
        _reports.Forget("worker-1");
        Assert.Empty(_reports.TakenPortsOf(stack, cluster.State));
    }

    [Fact]
    public void A_report_has_its_limits()
    {
        var report = new MachineReport { Programs = new() { Ports = { Enumerable.Range(1, 5000).Select(p => new ProgramPort { Port = p }) } } };
        report.Replicas.Add([new() { ReplicaId = "own", Message = "full" }, new() { ReplicaId = "other", Message = "full" }, new() { ReplicaId = "own2", Message = new string('x', 1000) }]);
        _reports.Put("n", report, id => id != "other");
        Assert.Equal(["own"], _reports.ReplicaTroubles().Keys);
        var stack = Specs.Stack("shop", Specs.Service("web").With(s => s.Ports.AddRange([new() { Target = 1, Published = 256 }, new() { Target = 1, Published = 257 }])));
        var cluster = new FakeCluster();
        cluster.AddNode("n");
        Assert.Equal(["port 256 of shop/web does not answer on n: a program listens there"], _reports.TakenPortsOf(stack, cluster.State));
    }
}
