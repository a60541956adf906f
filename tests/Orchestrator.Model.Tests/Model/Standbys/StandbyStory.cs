using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Standbys;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

/// <summary>A database with two volumes on a, whose standby is b. The test writes the reports of the nodes.</summary>
internal sealed class StandbyStory
{
    private readonly Dictionary<string, long> _lostMs = [];

    public StandbyStory(
        long maxLossMs = 0, bool extends = false, int level = FormatLevel.Newest, ServiceSpec? service = null)
    {
        Cluster = DataCluster.Start(service ?? DataCluster.WithStandby(maxLossMs), level);
        foreach (var node in Cluster.State.Nodes.Keys.Where(_ => extends).ToList())
            Cluster.Register(node, extends: true);
        Pass(0);
        Assert.Equal(("a", "b"), (Group.OwnerId, Group.Record.NodeId));
    }

    public FakeCluster Cluster { get; }

    public Dictionary<string, StandbyReport> Reports { get; } = [];

    public long ClusterMs { get; private set; } = 1_000_000;

    public StandbyGroup Group => StandbyGroups.Of(Cluster.State).Single(group => group.Has(DataCluster.Data));

    public StandbyFacts Facts => new StandbyFacts(
        Reports, ClusterMs, node => new Silence(true, ClusterMs - _lostMs.GetValueOrDefault(node, ClusterMs)));

    public StandbyOrders OrdersOf(string node) =>
        new NodeOrders(Cluster.State, StandbyGroups.Of(Cluster.State), Facts).For(node);

    /// <summary>Lets the node report a fresh copy of the present epoch.</summary>
    public void ReportCopy(string node, string position = "") => Report(node, copy =>
    {
        (copy.Epoch, copy.Snapshot, copy.FreshMs, copy.HasImages) = (Group.Record.Epoch, "s", ClusterMs, true);
        (copy.CopyPosition, copy.Handover) = (position, Group.Handover);
    });

    /// <summary>Lets the owner report its files, while it obeys its present order.</summary>
    public void ReportFiles(string position, string run = "now", Action<PooledVolume>? change = null) =>
        Report(Group.OwnerId, own =>
        {
            (own.HasFiles, own.Position, own.Run) = (true, position, run);
            own.Arrival = Cluster.Copy(Group.OwnerId, own.Name).Arrival;
            own.AssignedRevision = Group.Record.AssignedRevision;
            change?.Invoke(own);
        });

    public void Report(string node, Action<PooledVolume> change)
    {
        var volumes = Group.Volumes.Select(volume => new PooledVolume { Name = volume.Name }).ToList();
        volumes.ForEach(change);
        Reports[node] = new StandbyReport { Volumes = { volumes } };
        Pass(0);
    }

    /// <summary>Drains a, so that b becomes the owner.</summary>
    public void HandOver()
    {
        Cluster.Drain("a");
        ReportCopy("b");
        ReportCopy("b");
        Assert.Equal("b", Cluster.Place());
    }

    /// <summary>Switches the machine off, and waits until its lease is over.</summary>
    public void Lose(string node)
    {
        SwitchOff(node);
        Pass(40_000);
    }

    public void SwitchOff(string node)
    {
        Cluster.PowerOff(node);
        Reports.Remove(node);
        _lostMs[node] = ClusterMs;
        Pass(0);
    }

    /// <summary>Restarts the machine at once. It has a new agent, which has reported nothing.</summary>
    public void Reboot(string node)
    {
        Cluster.PowerOff(node);
        Cluster.Do(Cluster.Live("db").Where(replica => replica.NodeId == node)
            .Select(replica => new Operation { OrphanReplica = new OrphanReplica { ReplicaId = replica.Id } }));
        Reports.Remove(node);
        _lostMs.Remove(node);
        Cluster.Register(node, $"agent {Cluster.State.Revision}", Cluster.State.Nodes[node].Description.ExtendsLeases);
        Cluster.Return(node);
        Pass(0);
    }

    public void Pass(long milliseconds)
    {
        ClusterMs += milliseconds;
        Cluster.Skip(milliseconds);
        for (var round = 0; round < 6; round++)
        {
            Cluster.Settle();
            foreach (var operation in new StandbyPlan(StandbyGroups.Of(Cluster.State), Facts).Next(Cluster.State))
                Cluster.Do(operation);
        }
    }
}
