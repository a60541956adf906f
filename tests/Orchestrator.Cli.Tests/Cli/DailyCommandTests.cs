using Google.Protobuf;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>The commands are typed on a laptop, in the directory of the stack shop.</summary>
public sealed class DailyCommandTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-daily-").FullName;
    private FakeCluster _cluster = null!;

    private string ComposeFile => Path.Combine(_directory, "compose.yaml");

    public async ValueTask InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync();
        _cluster.Directory = _directory;
        await File.WriteAllTextAsync(ComposeFile, "name: shop\nservices: {web: {image: '${UNSET:?}'}}");
        foreach (var id in "shop/web shop/db shop/migrate blog/web blog/cache".Split(' '))
            _cluster.Services.Add(CreateStatus(id));
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("restart -d web", "shop/web")]
    [InlineData("restart -d", "shop/db shop/web")]
    [InlineData("restart -d blog", "blog/cache blog/web")]
    [InlineData("restart -d blog/web db", "blog/web shop/db")]
    [InlineData("rollback -d web", "shop/web")]
    [InlineData("rollback -d blog_web", "blog/web")]
    public async Task A_name_means_a_service_of_the_project_or_a_stack(string command, string services)
    {
        Assert.Equal(0, (await RunAsync(command)).ExitCode);

        Assert.Equal(services.Split(' '), _cluster.Requests.OfType<SteerRolloutRequest>().Select(r => r.Service));
    }

    [Theory]
    [InlineData("restart cache", 1, "stack shop of this directory has no service \"cache\"; write blog/cache")]
    [InlineData("restart web nothing", 1, "there is no service or stack \"nothing\"")]
    [InlineData("restart -s HUP web", 2, "--signal works only for containers")]
    [InlineData("scale web=2 db=many", 2, "got \"db=many\"; expected SERVICE=REPLICAS")]
    [InlineData("scale shop=2", 2, "shop is a stack")]
    [InlineData("stop web", 3, "orc scale SERVICE=0")]
    [InlineData("volume rm shop_dat", 1, "the cluster has no volume shop_dat")]
    [InlineData("deploy", 2, "to deploy a compose file:  orc apply")]
    [InlineData("stack down", 2, "orc stack rm STACK")]
    [InlineData("service update --force web", 2, "orc restart")]
    [InlineData("get stack shop", 2, "orc stack export")]
    [InlineData("node update --availability active a", 2, "orc node activate NODE")]
    [InlineData("stauts", 2, "orc status")]
    public async Task A_wrong_command_changes_nothing_and_names_the_right_one(string command, int code, string words)
    {
        var (exitCode, _, error) = await RunAsync(command);

        Assert.Equal(code, exitCode);
        Assert.Contains(words, error, StringComparison.Ordinal);
        Assert.DoesNotContain("orcd", error, StringComparison.Ordinal);
        Assert.All(_cluster.Requests, request => Assert.IsType<ListServicesRequest>(request));
    }

    [Fact]
    public async Task Without_a_project_a_name_must_be_unique()
    {
        File.Delete(ComposeFile);

        Assert.Contains("is in several stacks", (await RunAsync("restart web")).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await RunAsync("restart -d cache")).ExitCode);
    }

    [Theory]
    [InlineData("scale -d web=3 db=0", "shop/web 3,shop/db 0")]
    [InlineData("scale -d web 3", "shop/web 3")]
    public async Task Scale_takes_pairs(string command, string scaled)
    {
        await RunAsync(command);

        var asked = _cluster.Requests.OfType<ScaleServiceRequest>();
        Assert.Equal(scaled.Split(','), asked.Select(request => $"{request.Service} {request.Replicas}"));
    }

    [Theory]
    [InlineData("logs", "shop/db shop/migrate shop/web")]
    [InlineData("logs blog", "blog/cache blog/web")]
    [InlineData("logs web db.1", "db.1 shop/web")]
    [InlineData("logs cache", "cache")]
    public async Task Logs_come_from_all_named_services(string command, string sources)
    {
        _cluster.Lines.Add(new LogLine { ReplicaName = "web.1", Text = ByteString.CopyFromUtf8("hello") });

        Assert.Contains("| hello", (await RunAsync(command)).Output, StringComparison.Ordinal);
        Assert.Equal(sources.Split(' '), _cluster.Requests.OfType<LogsRequest>().Select(r => r.Service).Order());
    }

    [Fact]
    public async Task Inspect_takes_a_template() =>
        Assert.Equal("web:1\n", (await RunAsync("inspect web -f {{.image}}")).Output);

    private static ServiceStatus CreateStatus(string id)
    {
        var name = id.Split('/')[1];
        var spec = new ServiceSpec
        {
            Name = name, Container = new ContainerSpec { Image = $"{name}:1" },
            Job = name == "migrate" ? new JobSpec() : null,
        };
        var service = new Service { Id = id, Stack = id.Split('/')[0], Name = name, Spec = spec };
        return new ServiceStatus { Service = service, Asked = 1 };
    }

    private Task<(int ExitCode, string Output, string Error)> RunAsync(string command) =>
        _cluster.OrcAsync(["--context", ComposeFile + ".json", .. command.Split(' ')]);
}
