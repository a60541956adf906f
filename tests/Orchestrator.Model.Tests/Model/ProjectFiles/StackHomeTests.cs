using System.Text;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Texts;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Stacks;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.ProjectFiles;

/// <summary>The relative paths of a stack mean the same directories, from wherever it is applied.</summary>
public sealed class StackHomeTests
{
    private const string Home = "/home/ann/shop";

    private readonly RiskyCluster _shop = new RiskyCluster();

    [Theory]
    [InlineData("./data", "/builds/7/shop", "./data", $"{Home}/data")]
    [InlineData("${PWD}/data", "/builds/7/shop", "${PWD}/data", $"{Home}/data")]
    [InlineData("../media", "/builds/7/shop", "../media", "/home/ann/media")]
    [InlineData(".", "/builds/7/shop", ".", Home)]
    [InlineData("./data", $"{Home}/deploy", "../data", $"{Home}/data")]
    public void Another_directory_means_the_same_data(string first, string directory, string second, string path)
    {
        foreach (var isRecorded in new[] { false, true })
        {
            _shop.Do(Put(Home, first, isRecorded));

            var put = Put(directory, second);

            Assert.Equal(path, SourceOf(put));
            Assert.Empty(_shop.Examine(put));
        }
    }

    [Fact]
    public void A_new_path_begins_at_the_home_and_an_absolute_one_stays()
    {
        _shop.Do(Put(Home, "./data"));

        Assert.Equal($"{Home}/db", SourceOf(Put("/builds/shop", "./db")));
        Assert.Equal("/builds/shop/data", SourceOf(Put("/builds/shop", "/builds/shop/data")));
    }

    [Fact]
    public void An_absolute_path_gives_no_home()
    {
        _shop.Do(Put(Home, "/srv/pg/data"));

        var put = Put(Home, "./data");

        Assert.Equal($"{Home}/data", SourceOf(put));
        Assert.Single(_shop.Examine(put));
    }

    [Fact]
    public void The_home_outlives_a_removal_and_a_rename()
    {
        _shop.Do(Put(Home, "./data"));
        _shop.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        var put = Put("/builds/shop", "./data");
        Assert.Equal($"{Home}/data", SourceOf(put));

        _shop.Do(put);
        _shop.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });

        Assert.Equal(Home, StackHomes.Of(_shop.Cluster.State, "store").Path);
    }

    [Theory, InlineData(true, $"{Home}/conf"), InlineData(false, "/builds/shop/conf")]
    public void The_copy_of_a_deployer_gives_a_home_only_to_other_copies(bool onlyReads, string path)
    {
        var copy = new HomeMount { Source = $"{Home}/conf", Target = "/conf", MayBeRelative = true };
        var mount = new HomeMount { Source = "/builds/shop/conf", Target = "/conf", IsWritable = !onlyReads };

        var home = HomePaths.Choose(new StackHome { Copies = { copy } }, "shop", "/builds/shop", [mount]);

        Assert.Equal(path, $"{home}/conf");
    }

    [Theory]
    [InlineData("/tmp/job-17/site", "./data")]
    [InlineData("/var/tmp/job-17/site", "${PWD}/data")]
    [InlineData("/tmp/job-17/site/deploy", "../data")]
    public void A_checkout_that_a_reboot_deletes_gets_a_lasting_home(string directory, string source)
    {
        var first = Put(directory, source);
        _shop.Do(first);

        var next = Put(directory.Replace("17", "18", StringComparison.Ordinal), source);

        Assert.All([first, next], put => Assert.Equal("/srv/orc-stacks/shop/data", SourceOf(put)));
        Assert.Empty(_shop.Examine(next));
    }

    [Theory, InlineData("/tmp/old"), InlineData("")]
    public void A_stack_that_has_data_below_tmp_keeps_its_paths(string recorded)
    {
        var data = new HomeMount { Source = "/tmp/old/data", Target = "/d", IsWritable = true, MayBeRelative = true };
        var known = new StackHome { Path = recorded, Mounts = { data } };

        Assert.All(["/tmp/old", "/tmp/new"], directory => Assert.Equal(
            "/tmp/old",
            HomePaths.Choose(known, "shop", directory, [new HomeMount(data) { Source = $"{directory}/data" }])));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_text_leaves_the_files_that_a_checkout_has_sent_to_the_same_home(bool isOfCheckout)
    {
        var put = Put("/tmp/job-17/shop", "./data");
        put.PutStack.Project.Identity = isOfCheckout ? new ProjectIdentity { Directory = "job" } : null;
        _shop.Do(put);
        var sent = new ComposeProject { Stack = "shop", Compose = "services: {db: {image: a, volumes: [./data:/d]}}" };
        var home = StackHomes.Of(_shop.Cluster.State, "shop");

        var text = new TextProject(sent, new TextSurroundings(home, "", new Lazy<string?>(() => null)));

        Assert.Equal(isOfCheckout, text.Borrows(Assert.Single(text.Loaded.ProjectPaths)));
    }

    [Fact]
    public void Copies_below_tmp_keep_their_paths()
    {
        var copy = new HomeMount { Source = "/tmp/old/conf", Target = "/conf", MayBeRelative = true };

        Assert.Equal("/tmp/old", HomePaths.Choose(new StackHome { Mounts = { copy } }, "shop", "/tmp/old", [copy]));
    }

    private static string SourceOf(Operation put) => put.PutStack.Spec.Services[0].Container.Mounts[0].Source;

    private Operation Put(string directory, string source, bool isRecorded = true)
    {
        var text = Encoding.UTF8.GetBytes($"services: {{db: {{image: app, volumes: ['{source}:/data']}}}}");
        var request = new ComposeRequest(
            directory, path => path.EndsWith(".yaml", StringComparison.Ordinal) ? new MemoryStream(text) : null,
            new Dictionary<string, string> { ["PWD"] = directory })
        { Files = ["compose.yaml"], StackName = "shop" };
        var state = _shop.Cluster.State;
        var project = ProjectHome.Move(ComposeLoader.Load(request), StackHomes.Of(state, "shop"));
        var put = Specs.Put(project.Spec!);
        if (isRecorded)
            put.PutStack.Project = new() { Home = StackHomes.After(state, project.Spec!, project.Facts.Home) };
        return put;
    }
}
