using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>The image "stuck" stays in the state Starting, so these tests report its health themselves.</summary>
public sealed class ImportingReplicaTests
{
    private const long DeadlineMs = 30_000;

    private readonly FakeCluster _cluster = new();

    public ImportingReplicaTests() => _cluster.AddNode("a", cpus: 1);

    private Replica Db => _cluster.Live("db").Single();

    [Fact]
    public void Only_writable_mounts_that_outlive_the_container_are_data()
    {
        static ServiceSpec Plain() => Specs.Service("db");
        ServiceSpec[] writers =
        [
            Plain().Mount("data"), Plain().Mount("cache", ephemeral: true), Plain().Bind("/srv/db"),
            Plain().Bind("/mnt/nfs").With(s => s.Container.Mounts[0].Shared = true),
            Plain().With(s => s.Container.UnnamedVolumes.Add("/data")),
            Plain().With(s => s.Container.VolumesFrom.Add("files")),
        ];
        ServiceSpec[] others =
        [
            Plain(), Plain().Bind("/srv/db", readOnly: true), Plain().Bind("/var/run/docker.sock"),
            Plain().Bind("/etc/localtime"), Plain().With(s => s.Container.VolumesFrom.Add("files:ro")),
            Plain().Mount("data").With(s => s.Container.Mounts[0].ReadOnly = true),
            Plain().Mount("data").With(s => s.Container.Mounts[0].Type = MountType.Tmpfs),
            Plain().Mount("data").With(s => s.Container.Mounts[0].DriverOptions["type"] = "tmpfs"),
        ];

        Assert.All(writers, spec => Assert.True(spec.WritesData()));
        Assert.All(others, spec => Assert.False(spec.WritesData()));
    }

    [Fact]
    public void The_deadline_of_a_first_version_ends_the_wait_but_not_the_replica()
    {
        var id = BeginImport();
        Assert.Equal(Outcome.Waiting, Progress(DeadlineMs - 1).Outcome);
        Assert.Contains("db.1 running (starting): refused", Progress(0).Detail, StringComparison.Ordinal);

        Pass(3_600_000);

        Assert.Equal((Outcome.Failed, id), (Progress(DeadlineMs).Outcome, Db.Id));
        Report(Health.Healthy);
        Assert.Equal(Outcome.Up, Progress(DeadlineMs).Outcome);
    }

    [Fact]
    public void The_deadline_of_an_update_pauses_it_until_the_replica_is_healthy()
    {
        _cluster.Apply(Spec("app"));
        _cluster.Settle(5000);
        var id = BeginImport();
        Assert.Equal(Outcome.Waiting, Progress(DeadlineMs).Outcome);

        Pass(DeadlineMs);

        Assert.Equal((Outcome.Failed, id), (Progress(0).Outcome, Db.Id));
        Report(Health.Healthy);
        Assert.False(_cluster.State.Services["shop/db"].IsUnderWay());
    }

    [Fact]
    public void Preemption_waits_until_the_replica_is_healthy()
    {
        var id = BeginImport();
        var urgent = Specs.Service("api").Reserve(1, 0).With(s => (s.Priority, s.Preempts) = (50, true));

        _cluster.Do(Specs.Put(Specs.Stack("pay", urgent)));
        _cluster.Settle(5000);

        Assert.Equal((id, DesiredState.DesiredRunning), (Db.Id, Db.Desired));
        Report(Health.Healthy);
        Assert.Contains(_cluster.State.ReplicasOf("pay/api").All, replica => replica.IsServing());
    }

    [Fact]
    public void A_plan_warns_if_it_replaces_the_replica()
    {
        IEnumerable<string> Warnings(string image) =>
            ImportChecks.Of(_cluster.State, Specs.Stack("shop", Spec(image))).Select(note => note.Describe());
        BeginImport();

        Assert.Empty(Warnings("stuck"));
        Assert.Contains("this change stops db.1", Assert.Single(Warnings("newer")), StringComparison.Ordinal);
        Report(Health.Healthy);
        Assert.Empty(Warnings("newer"));
    }

    private static ServiceSpec Spec(string image) => Specs.Service("db", image: image).Mount("data").Reserve(1, 0)
        .With(s => s.Update = new RolloutPolicy { ProgressDeadlineMs = DeadlineMs });

    private string BeginImport()
    {
        _cluster.Apply(Spec("stuck"));
        Report(Health.Starting, "refused");
        return Db.Id;
    }

    private void Pass(long milliseconds)
    {
        _cluster.Sleep(milliseconds);
        _cluster.Settle();
    }

    private void Report(Health health, string message = "")
    {
        var observed = new Observed { State = ReplicaState.Running, Health = health, Message = message, StartedMs = 1 };
        _cluster.Do(new Operation
        {
            SetObserved = new SetObserved { ReplicaId = Db.Id, NodeId = Db.NodeId, Observed = observed },
        });
        _cluster.Settle();
    }

    private ServiceProgress Progress(long waitedMs)
    {
        var status = new ServiceStatus
        {
            Service = _cluster.State.Services["shop/db"], Asked = 1, Running = Db.IsServing() ? 1 : 0,
        };
        var stack = new WatchStackResponse { Exists = true, Services = { status }, Replicas = { Db } };
        var waiting = new WaitSoFar(TimeSpan.FromMilliseconds(waitedMs), new Dictionary<string, int>());
        return ServiceProgress.Of(stack, waiting, new AppliedChange(0)).Single();
    }
}
