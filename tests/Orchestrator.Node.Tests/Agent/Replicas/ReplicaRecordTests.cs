using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class ReplicaRecordTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Fact]
    public void An_isolated_replica_of_an_earlier_release_loses_its_false_capability()
    {
        var container = new ContainerSpec
        {
            Isolation = Isolation.User, CapAdd = { "NET_ADMIN", "ISOLATION_NEEDS_A_NEWER_AGENT" },
        };
        var assignment = new Assignment { Spec = new ServiceSpec { Container = container } };
        new ReplicaRecord(assignment, new Observed()).Save(_path);

        Assert.Equal(["NET_ADMIN"], ReplicaRecord.Load(_path)!.Assignment.Spec.Container.CapAdd);
    }
}
