using System.Text;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

public sealed class SharedPathTests
{
    private const string Media = "/srv/orc-git/_infra/media";

    private readonly SourceCluster _cluster = SourceCluster.Following();

    public SharedPathTests() => _cluster.Push("shop=1", "wiki=1", "blog=1");

    [Theory]
    [InlineData("./data:/d", "/srv/orc-git/shop/stacks/shop/data")]
    [InlineData("../wiki/data:/d", "/srv/orc-git/wiki/stacks/wiki/data")]
    [InlineData("../../media:/d", Media)]
    [InlineData("../../media:/d:ro", "/srv/orc-git/shop/media")]
    [InlineData("../..:/d", "/srv/orc-git/shop")]
    public void Each_path_has_one_place(string mount, string place) =>
        Assert.Equal(place, PlaceIn(Load("shop", mount)));

    [Theory]
    [InlineData("", "path")]
    [InlineData(":ro", "read-path")]
    public void A_second_stack_runs_beside_the_files_without_a_question(string option, string permit)
    {
        _cluster.Deploy(Load("shop", "../../media:/m").Spec!);
        _cluster.Cluster.AddNode("b");

        var wiki = Load("wiki", $"../../media:/m{option}");
        Assert.Empty(RisksOf(wiki.Spec!));
        _cluster.Deploy(wiki.Spec!);

        Assert.Equal(option.Length == 0, wiki.ProjectPaths.Any());
        Assert.Equal([$"{permit}:{Media}"], _cluster.State.Accounts.PolicyOf("wiki").Permits);
        Assert.Equal(NodeOf("shop"), NodeOf("wiki"));
    }

    [Fact]
    public void A_copy_of_a_service_is_still_a_second_writer()
    {
        var spec = Load("shop", "../../media:/m").Spec!;
        _cluster.Deploy(spec);

        var risk = Assert.Single(RisksOf(new StackSpec(spec) { Name = "wiki" }));
        Assert.Contains("x-orc-volume-overlap", Assert.Single(risk.Remedies));
    }

    [Theory]
    [InlineData("../../media/link:/m")]
    [InlineData("../../media/link:/m:ro")]
    public void A_path_in_the_writable_path_of_another_stack_gets_no_permit(string mount)
    {
        _cluster.Deploy(Load("shop", "../../media:/m").Spec!);

        var wiki = Load("wiki", mount);

        Assert.Equal($"{Media}/link", PlaceIn(wiki));
        Assert.Empty(OwnPaths.Find(_cluster.State, _cluster.Begin("wiki"), wiki.Spec!));
    }

    [Fact]
    public void Stacks_of_an_earlier_release_keep_their_data()
    {
        _cluster.Deploy(Load("shop", "/srv/orc-git/shop/media:/m").Spec!);
        Assert.Equal("/srv/orc-git/shop/media", PlaceIn(Load("blog", "../../media:/m")));
        Assert.Empty(SharedPaths.FindSplit(_cluster.State, _cluster.Source));

        _cluster.Deploy(Load("wiki", "/srv/orc-git/wiki/media:/m").Spec!);

        Assert.Equal("/srv/orc-git/wiki/media", PlaceIn(Load("wiki", "../../media:/m")));
        Assert.Equal(["shop", "wiki"], SharedPaths.FindSplit(_cluster.State, _cluster.Source).Select(s => s.Stack));
    }

    [Fact]
    public void An_apply_from_a_clone_finds_the_shared_path()
    {
        _cluster.Deploy(Load("shop", "../../media:/m").Spec!);

        Assert.Equal(Media, PlaceIn(Load("shop", "../../media:/m", "/home/ann/infra")));
    }

    private static string PlaceIn(ComposeResult project) => project.Spec!.Services[0].Container.Mounts[0].Source;

    private string NodeOf(string stack) => _cluster.State.ReplicasOf($"{stack}/{stack}").All.Single().NodeId;

    private IReadOnlyList<ChangeFinding> RisksOf(StackSpec spec) => ChangeFindings.Of(
        _cluster.State, new Change { Operations = { new Operation { PutStack = new PutStack { Spec = spec } } } },
        ChangeFacts.None);

    private ComposeResult Load(string stack, string mount, string? clone = null)
    {
        var text = Encoding.UTF8.GetBytes($"services:\n  {stack}:\n    image: app\n    volumes: ['{mount}']");
        var loaded = ComposeLoader.Load(
            "compose.yaml", $"{clone ?? SourceLayout.RootOf(stack)}/stacks/{stack}",
            path => path == "compose.yaml" ? new MemoryStream(text) : null, new Dictionary<string, string>());
        var home = StackHomes.Of(_cluster.State, stack);
        home.Repository = SharedPaths.Find(_cluster.State, stack);
        return ProjectHome.Move(loaded, home);
    }
}
