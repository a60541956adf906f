using System.CommandLine;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Migrating.Hosting;
using Xunit;

namespace Orchestrator.Tests.Cli.Migrating;

/// <summary>Runs both steps of `orc migrate` between a Docker and a cluster whose calls can fail.</summary>
[AfterGate]
public sealed class MoveStepTests : IAsyncLifetime
{
    private const int Shares = 6;
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-move-").FullName;
    private WebApplication _server = null!;
    private GrpcChannel _channel = null!;
    private StepFaults _faults = null!;
    private FakeDocker _docker = null!;
    private ReceivingCluster _cluster = null!;
    private ReceivedImages _images = null!;

    public static TheoryData<int> EachShare => [.. Enumerable.Range(1, Shares)];

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, l => l.Protocols = HttpProtocols.Http2));
        builder.Services.AddTransient(_ => _cluster).AddTransient(_ => _images).AddGrpc();
        _server = builder.Build();
        _server.MapGrpcService<ReceivingCluster>();
        _server.MapGrpcService<ReceivedImages>();
        await _server.StartAsync();
        _channel = GrpcChannel.ForAddress(_server.Urls.Single());
        BeginAnew();
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        _docker.Dispose();
        await _server.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory, MemberData(nameof(EachShare))]
    public async Task After_a_failure_of_any_step_there_is_a_way_back_and_a_way_on(int share)
    {
        await SucceedAsync();
        var reviewed = _faults.Passed.Count;
        await SucceedAsync("--move");
        var steps = _faults.Passed;
        for (var step = reviewed + share; step <= steps.Count; step += Shares)
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"{step}: {steps[step - 1]} fails");
            BeginAnew();
            _faults.FailsAt = step;
            await SucceedAsync();

            var (code, said) = await MigrateAsync("--move");

            // Only the removal of a reader may fail without ending the move.
            Assert.Equal(steps[step - 1].StartsWith("DELETE", StringComparison.Ordinal), code == ExitCode.Done);
            Assert.Equal(code == ExitCode.Done, said.Contains("has moved", StringComparison.Ordinal));
            AssertSafe();
            await SucceedAsync("--move");
            Assert.NotEmpty(_cluster.Stacks);
            AssertSafe();
        }
    }

    [Theory]
    [InlineData("room", "but needs 2 MiB for data, /srv/files")]
    [InlineData("device", "lacks the device /dev/ttyUSB0")]
    [InlineData("health", "service db is unhealthy in Docker")]
    public async Task What_can_be_known_is_said_in_both_steps_and_changes_nothing(string lack, string words)
    {
        if (lack == "room")
            _cluster.FreeBytes = FakeDocker.DataBytes + 1;
        else if (lack == "device")
            _docker.Container["HostConfig"]!["Devices"] = JsonNode.Parse(
                """[{"PathOnHost":"/dev/ttyUSB0","PathInContainer":"/dev/stick","CgroupPermissions":"rwm"}]""");
        else
            _docker.Container["State"] =
                JsonNode.Parse("""{"Running":true,"Status":"running","Health":{"Status":"unhealthy"}}""");

        var (review, move) = (await MigrateAsync(), await MigrateAsync("--move"));

        Assert.All([review.Said, move.Said], said => Assert.Contains(words, said, StringComparison.Ordinal));
        Assert.Equal((ExitCode.Done, ExitCode.Failed), (review.Code, move.Code));
        Assert.Equal((true, "always"), (_docker.IsRunning, _docker.Policy));
        Assert.Empty(_cluster.Contents.Keys.Concat(_images.Names));
    }

    [Fact]
    public async Task A_risk_is_named_in_both_steps_and_stops_the_move_until_it_is_accepted()
    {
        _docker.Container["Config"]!["Env"]!.AsArray().Add(
            "NAME={{index .Service.Labels \"com.docker.stack.namespace\"}}");

        var (review, move) = (await MigrateAsync(), await MigrateAsync("--move"));

        Assert.All([review.Said, move.Said], said => Assert.Contains("(risk: moved-name)", said));
        Assert.Equal((ExitCode.Failed, true), (move.Code, _docker.IsRunning));
        await SucceedAsync("--move", "--accept", "moved-name");
    }

    [Theory]
    [InlineData("/opt/app.db"), InlineData("/var/www/html/uploads/a.png"), InlineData("/etc/pihole/gravity.db")]
    [InlineData("/usr/src/app/orders.json"), InlineData("/etc/letsencrypt/archive/shop/privkey1.pem")]
    public async Task Data_outside_of_volumes_stops_the_move_even_if_it_is_newer_than_the_first_step(string file)
    {
        await SucceedAsync();
        _docker.Written[file] = 100;

        var (review, move) = (await MigrateAsync(), await MigrateAsync("--move"));

        Assert.All([review.Said, move.Said], said => Assert.Matches($@"(?s){file}.*\(risk: left-behind\)", said));
        Assert.Equal((ExitCode.Failed, true), (move.Code, _docker.IsRunning));
        await SucceedAsync("--move", "--accept", "left-behind");
    }

    [Fact]
    public async Task Files_that_programs_make_anew_stop_no_move()
    {
        string[] files =
        [
            "/run/nginx.pid", "/tmp/sess_1", "/var/log/app", "/var/cache/man/index.db", "/app/server.pid",
            "/app/out.log.1", "/app/logs/today", "/app/__pycache__/a.pyc", "/root/.cache/pip/a", "/root/.ash_history",
            "/etc/nginx/conf.d/default.conf", "/var/lib/apt/lists/main",
        ];
        foreach (var file in files)
            _docker.Written[file] = 100;
        _docker.Written["/app/ready"] = 0;
        await SucceedAsync();

        await SucceedAsync("--move");
    }

    [Fact]
    public async Task A_change_since_the_first_step_is_named_before_the_stop()
    {
        await SucceedAsync();
        _docker.Container["HostConfig"]!["Memory"] = 64 << 20;

        Assert.Matches("(?s)service db: Memory is not carried over.*stopping", (await MigrateAsync("--move")).Said);
    }

    [Fact]
    public async Task The_move_takes_the_options_of_the_first_step_and_no_others()
    {
        await SucceedAsync("--rename", "containers-one=db");

        Assert.Equal(ExitCode.Usage, (await MigrateAsync("--rename", "containers-one=other", "--move")).Code);
        await SucceedAsync("containers-one", "--rename", "containers-one=db", "--move");

        Assert.NotEmpty(_cluster.Stacks);
    }

    private void AssertSafe()
    {
        var path = Path.Combine(_directory, "containers-one/way-back.txt");
        var wayBack = File.Exists(path) ? File.ReadAllText(path) : "";
        Assert.True(_docker.IsRunning || (_docker.Policy == "no" && wayBack.Contains("docker start db")), wayBack);
        Assert.True(_docker.Policy == "always" || wayBack.Contains("docker update --restart always db"), wayBack);
        if (_cluster.Stacks.Count == 0)
            return;
        Assert.False(_docker.IsRunning);
        Assert.Equal(["all rows", "all rows"], _cluster.Contents.Values);
        Assert.Equal(["app:1"], _images.Names);
        Assert.Matches("(?s)docker container inspect db.*orc stack rm --wait.*docker update.*docker start", wayBack);
    }

    private void BeginAnew()
    {
        Directory.Delete(_directory, recursive: true);
        Directory.CreateDirectory(_directory);
        _faults = new StepFaults();
        (_docker, _cluster) = (new FakeDocker(_faults), new ReceivingCluster(_faults));
        _images = new ReceivedImages(_faults);
    }

    private async Task SucceedAsync(params string[] flags)
    {
        var (code, said) = await MigrateAsync(flags);
        Assert.True(code == ExitCode.Done, said);
    }

    private async Task<(int Code, string Said)> MigrateAsync(params string[] flags)
    {
        using var said = new MemoryStream();
        var streams = new Streams(Stream.Null, said, said, Terminal: false, () => 80);
        var shell = new Shell(streams, _ => _channel.CreateCallInvoker());
        var orc = new Command("orc") { shell.Context, shell.Output, MigrateCommand.Create(shell, _ => _docker) };
        var plain = new InvocationConfiguration
        {
            EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null,
        };
        var code = await orc.Parse(["migrate", "ops@one", "--dir", _directory, .. flags])
            .InvokeAsync(plain, TestContext.Current.CancellationToken);
        await streams.Out.FlushAsync(TestContext.Current.CancellationToken);
        return (code, Encoding.UTF8.GetString(said.ToArray()));
    }
}
