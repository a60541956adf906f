using Orchestrator.Compose.Loading;
using Orchestrator.Control.Stacks;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Manifests;

/// <summary>Checks that each example stack in manifests/ can be loaded unchanged and starts on a cluster of three
/// nodes.</summary>
public sealed class ManifestTests
{
    private static readonly string s_manifests = Path.Combine(SourceTree.Root, "manifests");

    private static readonly Dictionary<string, string> s_environment = new()
    {
        ["FLOATING_IP"] = "10.0.0.100", ["REMOTE_WRITE_URL"] = "http://p/write",
        ["BLOG_HOST"] = "blog.example.com", ["BLOG_PASSWORD"] = "a",
        ["GRAFANA_PASSWORD"] = "b", ["POSTGRES_PASSWORD"] = "c",
    };

    public static TheoryData<string> Names { get; } =
        [.. Directory.GetDirectories(s_manifests).Select(d => Path.GetFileName(d)!).Order()];

    [Theory]
    [MemberData(nameof(Names))]
    public void An_example_is_accepted_and_all_of_its_replicas_find_a_node(string name)
    {
        var spec = Read(name);
        Assert.Equal(name, spec.Name);
        var cluster = new FakeCluster();
        foreach (var node in (string[])["a", "b", "c"])
            cluster.AddNode(node);
        cluster.Do(Specs.Put(Prepared(spec)));
        cluster.Settle();
        foreach (var service in spec.Services.Where(s => s.Job?.Cron is null))
        {
            var replicas = cluster.State.ReplicasOf($"{name}/{service.Name}").All.ToList();
            var done = service.Job is null ? ReplicaState.Running : ReplicaState.Complete;
            var wanted = service.Mode == ServiceMode.Global ? 3 : service.Replicas;
            Assert.Equal(wanted, replicas.Count(r => r.State() == done));
            Assert.All(replicas, r => Assert.Equal("", r.Message));
        }
    }

    [Fact]
    public void The_list_of_examples_names_each_of_them()
    {
        var list = File.ReadAllText(Path.Combine(s_manifests, "README.md"));
        Assert.All(Names, n => Assert.Contains($"`{n.Data}/`", list, StringComparison.Ordinal));
    }

    private static StackSpec Read(string name)
    {
        var directory = Path.Combine(s_manifests, name);
        var file = Path.Combine(directory, "compose.yaml");
        var result = ComposeLoader.Load(file, directory, p => File.Exists(p) ? File.OpenRead(p) : null, s_environment);
        Assert.Empty(result.Errors);
        return result.Spec!;
    }

    // Prepares the spec as a server does. The image "once" tells FakeCluster that the program of a job ends by itself.
    private static StackSpec Prepared(StackSpec spec)
    {
        TimeZones.Resolve(spec);
        foreach (var secret in spec.Secrets)
            secret.Version = secret.Name;
        foreach (var service in spec.Services)
        {
            service.Container.Image = service.Job is null ? "app" : "once";
            foreach (var mount in service.Container.Secrets)
                mount.Version = mount.Source;
        }
        return spec;
    }
}
