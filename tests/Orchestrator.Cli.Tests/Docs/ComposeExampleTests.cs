using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.Compose.Loading;
using Orchestrator.Control.Stacks;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Docs;

/// <summary>Checks that each compose file in the manual can be loaded unchanged, and that all of its replicas find a
/// node.</summary>
public sealed partial class ComposeExampleTests
{
    private static readonly Dictionary<string, string> s_labels = new() { ["disk"] = "ssd", ["zone"] = "north" };

    public static TheoryData<string> Examples { get; } =
        [.. Manual.Examples.Where(e => e.Language == "yaml").Select(e => e.ToString())];

    [Theory]
    [MemberData(nameof(Examples))]
    public void A_compose_file_runs_as_pasted(string place)
    {
        var example = Manual.Examples.Single(e => e.ToString() == place);
        var environment = new Dictionary<string, string> { ["API_KEY"] = "x" };
        var result = ComposeLoader.Load("compose.yaml", "/srv/shop", p => Open(example, p), environment);
        Assert.Empty(result.Errors.Select(e => e.ToString()));
        var cluster = Cluster(example);
        cluster.Do(Specs.Put(Prepared(result.Spec!)));
        cluster.Settle();
        var check = result.Spec!.Preview?.Check;
        foreach (var service in result.Spec.Services.Where(s => s.Job?.Cron is null && s.Name != check))
        {
            var replicas = cluster.State.ReplicasOf($"shop/{service.Name}").All;
            var current = replicas.Where(r => r.IsLive() || Ends(service, result.Spec)).ToList();
            Assert.NotEmpty(current);
            Assert.All(current, r => Assert.Equal("", r.Message));
        }
    }

    /// <summary>The test of all examples would also pass if none were found, so this one checks that some pages have
    /// examples.</summary>
    [Fact]
    public void There_are_examples_for_placement_and_rollouts()
    {
        string[] pages = ["README.md", "docs/guides/placement.md", "docs/guides/rollouts.md"];
        Assert.All(pages, p => Assert.Contains(Manual.Examples, e => e.File == p && e.Language == "yaml"));
    }

    // Creates three nodes with the labels, devices and networks that the manual tells readers to create.
    private static FakeCluster Cluster(Example example)
    {
        var cluster = new FakeCluster();
        foreach (var name in (string[])["worker-1", "worker-2", "worker-3"])
        {
            cluster.AddNode(name, cpus: 8, memoryMiB: 16384, labels: s_labels);
            var update = new PutNode { Id = name, Hostname = name, Description = Specs.Node(8, 16384) };
            update.Description.GenericResources["gpu"] = 2;
            (update.Description.Ipv6, update.Description.RunsHooks) = (true, true);
            update.Description.LimitsEgress = update.Description.ChangesEgress = true;
            update.Description.FillsVariables = update.Description.HasNfs = true;
            update.Description.Isolations.Add(
                Enum.GetValues<Isolation>().Select(level => new IsolationTrial { Level = level }));
            update.Description.WireguardKey = "key";
            update.Description.OwnAddresses.Add("10.0.0.1");
            cluster.Do(new Operation { PutNode = update });
        }
        foreach (Match external in ExternalNetwork().Matches(example.Text))
            cluster.Do(new Operation { CreateNetwork = new() { Name = external.Groups["name"].Value } });
        return cluster;
    }

    private static MemoryStream? Open(Example example, string path) => path switch
    {
        "compose.yaml" or "/srv/shop/compose.yaml" => new MemoryStream(Encoding.UTF8.GetBytes(example.Text)),
        _ when Path.GetExtension(path) == ".htpasswd" => new("ops:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="u8.ToArray()),
        _ when example.Text.Contains(Path.GetFileName(path), StringComparison.Ordinal) =>
            new MemoryStream("x"u8.ToArray()),
        _ => null,
    };

    // Prepares the spec as a server does. The image "once" tells FakeCluster that the program of a job ends by itself.
    private static StackSpec Prepared(StackSpec spec)
    {
        TimeZones.Resolve(spec);
        foreach (var secret in spec.Secrets)
            secret.Version = secret.Name;
        foreach (var service in spec.Services)
        {
            service.Container.Image = Ends(service, spec) ? "once" : "app";
            foreach (var mount in service.Container.Secrets)
                mount.Version = mount.Source;
            foreach (var route in service.Http.Where(r => r.Certificate.Length > 0))
                route.CertificateVersion = route.Certificate;
        }
        return spec;
    }

    private static bool Ends(ServiceSpec service, StackSpec stack) =>
        service.Job is not null || service.Name.Contains("-pre-start-", StringComparison.Ordinal)
        || stack.Services.SelectMany(s => s.DependsOn)
            .Any(d => d.Service == service.Name && d.Condition == DependencyCondition.ServiceCompletedSuccessfully);

    [GeneratedRegex(@"^  (?<name>[\w-]+):\s*\{? ?\n? *external: true", RegexOptions.Multiline)]
    private static partial Regex ExternalNetwork();
}
