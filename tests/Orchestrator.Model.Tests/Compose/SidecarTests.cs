using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class SidecarTests
{
    [Fact]
    public void Mounts_and_constraints_pass_along_a_chain_of_sidecars()
    {
        var services = Load("""
              c: {image: a, volumes_from: ["b:ro"], deploy: {placement: {constraints: [node.labels.gpu==yes]}}}
              b: {image: a, volumes_from: [a], network_mode: "container:main", volumes: ["/srv/own:/own"]}
              a: {image: a, container_name: main, volumes: ["/srv/a:/a", "/srv/other:/own"]}
            """).Spec!.Services;

        Assert.Equal(["/srv/own", "/srv/a"], services[0].Container.Mounts.Where(m => m.ReadOnly).Select(m => m.Source));
        Assert.Equal(("service:a", "a"), (services[1].NetworkMode, services[1].Affinity.Single()));
        Assert.Equal(["node.labels.gpu==yes"], services[2].Constraints);
    }

    [Theory]
    [InlineData("", "network_mode: service:c", "no other service of this file")]
    [InlineData("", "pid: container:outside", "no other service of this file")]
    [InlineData("", "ipc: service:b", "no other service of this file")]
    [InlineData("", "volumes_from: [a:z]", "SERVICE:ro")]
    [InlineData("scale: 2", "pid: service:a", "several replicas")]
    [InlineData("ipc: host", "ipc: service:a", "write `ipc: host`")]
    [InlineData("", "pid: service:a, deploy: {mode: global}", "only a global one")]
    [InlineData("pid: service:b", "pid: service:a", "a -> b -> a")]
    public void A_link_that_cannot_work_is_refused(string owner, string sidecar, string reason) => Assert.Contains(
        reason, string.Concat(Load($"  a: {{image: a, {owner}}}\n  b: {{image: a, {sidecar}}}").Errors));

    [Fact]
    public void A_pair_goes_to_a_node_with_room_for_both_and_waits_there_for_the_data_of_the_sidecar()
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new() { Id = "test", FormatLevel = FormatLevel.Third } });
        cluster.AddNode("many-cores", cpus: 64, memoryMiB: 512);
        cluster.AddNode("large", cpus: 1, memoryMiB: 2048);
        cluster.Do(Specs.Put(Load("""
              a: {image: a}
              b: {image: a, pid: "service:a", volumes: ["/srv/b:/b"], deploy: {resources: {reservations: {memory: 1G}}}}
            """).Spec!));
        cluster.Settle();
        Assert.Equal(("large", "large"), (cluster.Live("a").Single().NodeId, cluster.Live("b").Single().NodeId));

        cluster.Drain("large");
        cluster.Settle();
        Assert.DoesNotContain(cluster.Live("a"), replica => replica.NodeId == "many-cores");
    }

    [Theory]
    [InlineData("", RestartCondition.None)]
    [InlineData("restart: always", RestartCondition.OnFailure)]
    public void A_step_that_another_service_awaits_is_not_repeated(string restart, RestartCondition condition)
    {
        var services = Load($$"""
              app: {image: a, depends_on: {step: {condition: service_completed_successfully} } }
              step: {image: a, {{restart}} }
            """).Spec!.Services;
        Assert.Equal([RestartCondition.Any, condition], services.Select(s => s.Restart.Condition));
    }

    private static ComposeResult Load(string services) =>
        ComposeFiles.Of(("compose.yaml", $"services:\n{services}")).Load();
}
