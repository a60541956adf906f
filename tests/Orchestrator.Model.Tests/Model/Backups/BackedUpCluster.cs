using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model.Risks;

namespace Orchestrator.Tests.Model.Backups;

/// <summary>A cluster that saves everything. It begins with the node a.</summary>
internal sealed class BackedUpCluster
{
    private readonly RiskyCluster _risky = new RiskyCluster();

    public BackedUpCluster() => Plan(new BackupPlan { Everything = true });

    public FakeCluster Cluster => _risky.Cluster;

    public RiskyCluster Risky => _risky;

    public ClusterState State => Cluster.State;

    public SavedData Saved => new SavedData(State);

    public IEnumerable<string> Schedules => State.Cluster!.VolumeSchedules.Select(VolumeSchedules.NameOf).Order();

    public static ServiceSpec Service(string name, params MountSpec[] mounts) => Specs.Service(name).With(spec =>
        spec.Container.Mounts.Add(mounts.Select((mount, index) => new MountSpec(mount) { Target = $"/m{index}" })));

    public static MountSpec Volume(string name) => new MountSpec { Source = name };

    public void Plan(BackupPlan plan) => Cluster.Do(new Operation
    {
        SetBackupPlan = new SetBackupPlan
        {
            Plan = new BackupPlan(plan) { Place = "/mnt", Schedule = "@daily", Keep = 3 },
        },
    });

    public void Apply(string stack, params ServiceSpec[] services)
    {
        _risky.Do(_risky.Put(stack, services));
        Cover();
    }

    public void Schedule(string volume) => _risky.Schedule(volume);

    public void Cover()
    {
        if (CoveringSchedules.Changes(State, new Secret { Version = "1" }, Cluster.NowMs) is [_, ..] changes)
            Cluster.Do(changes);
    }

    public DataCopy Data(string volume) => Saved.Copies.Single(data => data.Volume.Name == volume);

    public string[] GroupOf(string volume) =>
        [.. Saved.GroupOf(Data(volume).Schedule!).Select(schedule => schedule.Volume).Order()];

    public void Lose(string node)
    {
        Cluster.PowerOff(node);
        Cluster.Do(LostMachines.Remove(State, State.Nodes[node]));
    }

    public static ServiceSpec On(string node, ServiceSpec service) =>
        service.With(spec => spec.Constraints.Add($"node.hostname=={node}"));

    /// <summary>Records a backup of each named volume, which has the present time.</summary>
    public void Report(string error, params string[] volumes) => Cluster.Do(volumes.Select(
        volume => VolumeSchedules.Report(
            Data(volume).Schedule!,
            new ClusterBackupReport
            {
                AtMs = Cluster.NowMs, Name = $"{volume}.backup", Error = error, LastUse = Data(volume).LastUse,
            })));

    public void RemoveWithVolume(string stack, string volume)
    {
        var node = Data(volume).Copy.NodeId;
        _risky.Do(new Operation { RemoveStack = new RemoveStack { Name = stack } });
        Cluster.Do(new Operation { ForgetVolume = new ForgetVolume { Name = volume, NodeId = node } });
        Cluster.Sleep(5000);
    }
}
