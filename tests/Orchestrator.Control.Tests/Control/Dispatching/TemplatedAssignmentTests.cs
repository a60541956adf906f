using System.Text;
using Orchestrator.Compose.Loading;
using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Dispatching;

public sealed class TemplatedAssignmentTests
{
    [Fact]
    public void An_agent_gets_the_templates_of_a_file_filled_in_for_each_replica()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("worker-1");
        cluster.Do(Specs.Put(Read("""
            name: shop
            services:
              exporter:
                image: example/exporter:1
                hostname: "store-{{.Task.Slot}}"
                environment:
                  NODE_NAME: "{{.Node.Hostname}}"
                  SLOT: "{{.Task.Slot}}"
                volumes:
                  - "/srv/{{.Node.Hostname}}:/data"
                deploy: { replicas: 2 }
            """)));
        cluster.Settle();

        var assignments = new NodeAssignments("worker-1").Whole(ClusterView.Of(cluster.State)).Put;
        var containers = assignments.OrderBy(a => a.Slot).Select(a => a.Spec.Container).ToList();
        Assert.Equal(["store-1", "store-2"], containers.Select(c => c.Hostname));
        Assert.All(containers, c => Assert.Equal("worker-1", c.Environment["NODE_NAME"]));
        Assert.Equal(["1", "2"], containers.Select(c => c.Environment["SLOT"]));
        Assert.All(containers, c => Assert.Equal(("/srv/worker-1", "/data"), (c.Mounts[0].Source, c.Mounts[0].Target)));
    }

    private static StackSpec Read(string text)
    {
        MemoryStream? Open(string path) => path == "compose.yaml" ? new(Encoding.UTF8.GetBytes(text)) : null;
        var result = ComposeLoader.Load("compose.yaml", "/srv/shop", Open, new Dictionary<string, string>());
        Assert.Empty(result.Errors);
        return result.Spec!;
    }
}
