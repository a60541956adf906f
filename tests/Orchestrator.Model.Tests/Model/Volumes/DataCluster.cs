using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>Steps and questions for a cluster whose service "db" has the volume "shop_data".</summary>
internal static class DataCluster
{
    public const string Data = "shop_data", Log = "shop_log";

    /// <summary>Returns a cluster with the nodes a to d, in which the service has started on a.</summary>
    public static FakeCluster Start(ServiceSpec? service = null, int level = FormatLevel.Newest)
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = level } });
        cluster.Join("a");
        cluster.Apply(service ?? Specs.Service("db").Mount("data"));
        foreach (var node in (string[])["b", "c", "d"])
            cluster.Join(node);
        cluster.Settle();
        return cluster;
    }

    public static ServiceSpec WithStandby(long maxLossMs = 0) => Specs.Service("db").Mount("data").Mount("log")
        .With(db => db.Container.Mounts.ToList().ForEach(
            mount => mount.Standby = new StandbyPolicy { MaxLossMs = maxLossMs }));

    public static void Join(this FakeCluster cluster, string node)
    {
        cluster.AddNode(node);
        cluster.Register(node);
    }

    public static void Register(this FakeCluster cluster, string node, string process = "", bool extends = false)
    {
        var description = Specs.Node(4, 8192).With(d => (d.KeepsStandbys, d.ExtendsLeases) = (true, extends));
        description.HasNfs = true;
        cluster.Do(new Operation
        {
            PutNode = new PutNode { Id = node, Hostname = node, Description = description, Process = process },
        });
    }

    public static VolumeCopy Copy(this FakeCluster cluster, string node, string volume = Data) =>
        cluster.State.Volumes[volume].On(node)!;

    public static string[] Holders(this FakeCluster cluster, string volume = Data) =>
        [.. cluster.State.Volumes[volume].Copies.Where(copy => !copy.LeftBehind).Select(copy => copy.NodeId)];

    /// <summary>Returns the node of the service's replica, or an empty text if that waits.</summary>
    public static string Place(this FakeCluster cluster) => Assert.Single(cluster.Live("db")).NodeId;

    public static DataObstacle? WhyNotStart(this FakeCluster cluster, string node) =>
        DataRules.WhyNotStart(cluster.State, cluster.State.Volumes[Data], cluster.Copy(node));

    public static DataObstacle? WhyNotDelete(this FakeCluster cluster, string node) =>
        DataRules.WhyNotDelete(cluster.State, cluster.State.Volumes[Data], node);

    /// <summary>Moves all volumes. The old files stay, as after a failover.</summary>
    public static void Move(this FakeCluster cluster, string to)
    {
        var (names, from) = (cluster.State.Volumes.Keys.ToList(), cluster.Holders().Single());
        cluster.Do(names.Select(name => new Operation
        {
            HoldVolume = new HoldVolume { Name = name, NodeId = from, Reason = "is being moved", Stop = true },
        }));
        cluster.Settle();
        var arrival = $"move-{cluster.State.Revision}";
        cluster.Do(names.Select(name => new Operation
        {
            ReleaseVolume = new ReleaseVolume { Name = name, NodeId = from, MovedTo = to, Arrival = arrival },
        }));
        cluster.Settle();
    }

    public static Operation Keep(this FakeCluster cluster, string node, string volume = Data) => new Operation
    {
        KeepVolume = new KeepVolume { Name = volume, NodeId = node, Arrival = cluster.Copy(node, volume).Arrival },
    };

    /// <summary>Returns what the node has on its disk in this state.</summary>
    public static List<StoredVolume> FilesOn(this ClusterState state, string node) =>
    [
        .. from volume in state.Volumes.Values
           let copy = volume.On(node)
           where copy is not null
           select new StoredVolume
           {
               Name = volume.Name, Arrival = copy.Arrival, CreatedMs = copy.CreatedMs, Identity = copy.Identity,
           },
    ];

    /// <summary>Switches all machines off, and restores the backup. No node has returned afterwards.</summary>
    public static void RestoreAlone(this FakeCluster cluster, ClusterState backup)
    {
        foreach (var node in cluster.State.Nodes.Keys.ToList())
            cluster.PowerOff(node);
        cluster.Restore(backup);
        cluster.Do(cluster.State.Nodes.Keys.Select(node => new Operation
        {
            SetNodeStatus = new NodeStatusChange { NodeId = node, Status = NodeStatus.NodeDown },
        }));
    }

    /// <summary>Lets a node return to a restored cluster, with its files and perhaps its replicas of that state.
    /// </summary>
    public static void ReturnFrom(
        this FakeCluster cluster, ClusterState state, string node, bool runs = false, bool hasIdentities = true,
        string? lacks = null)
    {
        var files = state.FilesOn(node).Where(volume => volume.Name != lacks);
        var running = state.ReplicasOn(node).All.Values.Where(replica => runs && replica.IsLive()).ToList();
        var register = new Register
        {
            NodeId = node, Hostname = node, Description = state.Nodes[node].Description,
            Replicas = { running.Select(r => new SetObservedReport { ReplicaId = r.Id, Observed = r.Observed }) },
        };
        var holdings = new Holdings
        {
            NodeNumber = state.Nodes[node].Number,
            Volumes = { files.Select(v => hasIdentities ? v : new StoredVolume(v) { Identity = null }) },
            Replicas =
            {
                running.Select(r => new FoundReplica
                {
                    ReplicaId = r.Id, ServiceId = r.ServiceId, Stack = r.Stack, Service = r.Service, Slot = r.Slot,
                    Spec = r.Spec, Observed = r.Observed,
                }),
            },
        };
        foreach (var part in Returns.InParts(register, holdings, cluster.State).ToList())
            cluster.Do(part);
        cluster.Return(node);
    }

    /// <summary>Lets the node report files of the same origin as those on a, which have a history of their own.
    /// </summary>
    public static void AddRival(this FakeCluster cluster, string node)
    {
        var files = cluster.State.FilesOn("a")
            .Select(v => new StoredVolume(v) { Identity = DataIdentities.First(v.Identity.Id, $"rival {node}") });
        cluster.Do(new Operation { AdoptVolumes = new AdoptVolumes { NodeId = node, Volumes = { files } } });
    }
}
