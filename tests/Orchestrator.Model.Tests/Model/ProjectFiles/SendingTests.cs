using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Xunit;

namespace Orchestrator.Tests.Model.ProjectFiles;

/// <summary>Decides which files of a project the nodes get, and in which way.</summary>
public sealed class SendingTests
{
    private const NodePath Absent = NodePath.PathAbsent, Own = NodePath.PathOwn;

    private readonly FakeCluster _cluster = new();

    private string _path = "/p/x";

    // A source with a dot is a file, and "/p/gone" is missing. A bar divides the services.
    [Theory]
    [InlineData("/p/a.conf:ro /p/b.conf", "/p/a.conf ReadOnlyFile, /p/b.conf WritableFile")]
    [InlineData("/p/a.conf | /p/a.conf:ro", "/p/a.conf WritableFile")]
    [InlineData("/p/www:ro /p/data", "/p/data WritableDirectory, /p/www ReadOnlyDirectory")]
    [InlineData("/p/data | /p/data:ro", "/p/data WritableDirectory")]
    [InlineData("/p | /p/static:ro /p/gone /p/b.conf /p/a.conf:ro", "/p WritableDirectory, /p/a.conf ReadOnlyFile")]
    [InlineData("/p/gone | /p:ro", "/p WritableDirectory")]
    [InlineData("/p/data /p:ro", "/p ReadOnlyDirectory, /p/data WritableDirectory")]
    public void A_service_gets_a_copy_only_of_files_that_no_other_writes(string services, string expected)
    {
        var stack = new StackSpec { Services = { services.Split(" | ").Select(Service) } };
        var found = stack.Services.SelectMany(s => s.Container.Mounts).Select(m => m.Source).Distinct().ToDictionary(
            path => path,
            path => path == "/p/gone" ? LocalKind.Missing : path.Contains('.') ? LocalKind.File : LocalKind.Directory);

        var offered = PathGrouping.Of(stack, found);

        Assert.Equal(expected, string.Join(", ", offered.Select(path => $"{path.Path} {path.Delivery}")));
        Assert.Equal(found.Keys.Order(), offered.SelectMany(path => path.Sources).Order());
    }

    [Theory]
    [InlineData(Delivery.ReadOnlyFile)]
    [InlineData(Delivery.WritableDirectory)]
    public void Files_are_sent_unless_all_nodes_have_the_path(Delivery delivery)
    {
        var (some, all) = (Decide(delivery, "v1", Own, Absent), Decide(delivery, "v1", Own, Own));

        Assert.Equal(("v1", null), (some.Files?.Version, all.Files?.Version));
        Assert.Contains("uses the path /p/x that exists on n0;", some.Warnings[0], StringComparison.Ordinal);
        Assert.Contains("exists on n0, n1;", Assert.Single(all.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Delivery.ReadOnlyDirectory)]
    [InlineData(Delivery.WritableDirectory)]
    public void Files_that_cannot_be_sent_are_an_error_only_if_no_node_has_the_path(Delivery delivery)
    {
        Assert.StartsWith(
            "compose.yaml:3: /p/x cannot be sent to the nodes: it is huge", Decide(delivery, null, Absent).Error);
        Assert.Null(Decide(delivery, null, Own, Absent).Error);
    }

    [Fact]
    public void A_running_service_keeps_its_spec_when_its_directory_began_empty()
    {
        _cluster.AddNode("a");
        _cluster.Apply(Specs.Service("db").Bind("/p/x"));

        var decision = Decide(Delivery.WritableDirectory, "v2", NodePath.PathDelivered);

        Assert.Equal((null, null), (decision.Files, decision.Error));
        Assert.Contains("because it began empty", Assert.Single(decision.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/p/x", NodePath.PathDelivered, true)]
    [InlineData("/p/x", Own, false)]
    [InlineData("/srv/orc-git/shop/x", NodePath.PathDelivered, true)]
    [InlineData("/srv/orc-git/shop/x", Own, true)]
    public void Files_for_a_directory_that_began_empty_are_stuck_unless_it_may_be_the_machines_own(
        string path, NodePath finding, bool isStuck)
    {
        _path = path;
        _cluster.AddNode("a");
        _cluster.Apply(Specs.Service("db").Bind(path));

        Assert.Equal(isStuck, Decide(Delivery.WritableDirectory, "v2", finding).Stuck.Count > 0);
    }

    private static ServiceSpec Service(string mounts) => mounts.Split(' ').Aggregate(
        Specs.Service("web"), (spec, mount) => spec.Bind(mount.Split(':')[0], mount.Contains(':')));

    private SendingDecision Decide(Delivery delivery, string? version, params NodePath[] nodes)
    {
        var offer = new OfferedPath
        {
            Path = _path, Delivery = delivery, Place = "compose.yaml:3", Problem = version is null ? "it is huge" : "",
        };
        var stack = _cluster.State.Stacks.Keys.FirstOrDefault() ?? "shop";
        var answers = new Dictionary<string, ExaminePathsResponse>();
        foreach (var (index, finding) in nodes.Index())
        {
            _cluster.AddNode($"n{index}");
            answers[$"n{index}"] = new ExaminePathsResponse { Paths = { [offer.Path] = finding } };
        }
        return new Sending(_cluster.State, stack, offer, version, new NodeAnswers(answers)).Decide();
    }
}
