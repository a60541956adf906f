using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Cli.Composing;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>The commands are typed in the project "shop", whose services db and web are deployed.</summary>
public sealed class ComposeCommandTests : IAsyncLifetime
{
    private const string Project = """
        services:
          db: { image: db }
          web: { image: web, depends_on: [db] }
          worker: { image: web }
          tool: { image: web, profiles: [tools] }
        volumes: { data: {} }
        """;

    private readonly DirectoryInfo _parent = Directory.CreateTempSubdirectory("orc-compose-");
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync();
        _cluster.Directory = _parent.CreateSubdirectory("shop").FullName;
        _cluster.Info.FormatLevel = FormatLevel.Newest;
        await File.WriteAllTextAsync(Path.Combine(_cluster.Directory, "compose.yaml"), Project);
        _cluster.Services.AddRange([Deployed("db"), Deployed("web")]);
        _cluster.Services[1].Service.Spec.DependsOn.Add(new Dependency { Service = "db" });
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _parent.Delete(recursive: true);
    }

    [Theory]
    [InlineData("compose create", "shop", "db web worker")]
    [InlineData("compose -p staging --profile tools create", "staging", "db tool web worker")]
    [InlineData("-p staging up --no-start web", "staging", "db web")]
    [InlineData("up --no-start --no-deps web tool", "shop", "tool web")]
    [InlineData("compose create --no-recreate", "shop", "worker")]
    [InlineData("apply -d -p staging web", "staging", "db web")]
    public async Task An_apply_names_its_services(string line, string stack, string services)
    {
        var (exitCode, _, error) = await _cluster.OrcAsync(line.Split(' '));

        Assert.True(exitCode == 0, error);
        var request = _cluster.Requests.OfType<ApplyStackRequest>().Single();
        Assert.Equal((stack, services), (request.Spec.Name, string.Join(' ', request.Scope.Services.Order())));
        Assert.Equal(!line.StartsWith("apply"), request.Scope.KeepsDigests);
    }

    [Theory]
    [InlineData("down --rmi all", "orc image prune")]
    [InlineData("compose run --use-aliases web", "orc compose up -d")]
    [InlineData("compose --dry-run exec web true", "has no dry run")]
    [InlineData("compose watch", "do not see this machine's files")]
    [InlineData("up -d --exit-code-from web", "cannot be used with -d")]
    [InlineData("compose run -p 80:80 web", "orc port-forward")]
    [InlineData("compose run -v /tmp:/backup web", "orc compose cp")]
    [InlineData("compose run -v ./here:/backup web", "orc compose cp")]
    [InlineData("compose stop web nosuch", "no such service: nosuch")]
    [InlineData("up -d --scale nosuch=2", "no such service: nosuch")]
    public async Task A_form_that_cannot_work_is_refused_with_its_reason(string line, string reason)
    {
        var (exitCode, _, error) = await _cluster.OrcAsync(line.Split(' '));

        Assert.Equal(2, exitCode);
        Assert.Contains(reason, error, StringComparison.Ordinal);
        Assert.DoesNotContain(_cluster.Requests, IsChange);
    }

    [Theory]
    [InlineData("config", "config")]
    [InlineData("pull", "pull")]
    [InlineData("build --pull --no-cache", "build --pull --no-cache")]
    [InlineData("-f compose.yaml logs -f web", "-f compose.yaml logs -f web")]
    [InlineData("rm -sf worker", "rm -sf worker")]
    [InlineData("ps web db", "ps web db")]
    [InlineData("run --no-deps -e DB_PASSWORD=x web echo $A", "run --no-deps -e DB_PASSWORD=... web echo '$A'")]
    public async Task A_line_of_Compose_that_fails_names_the_one_that_works(string line, string meant)
    {
        var (exitCode, _, error) = await _cluster.OrcAsync(line.Split(' '));

        Assert.NotEqual(0, exitCode);
        Assert.Contains($"  orc compose {meant}\n", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_stops_before_its_dependency_and_one_that_was_never_created_is_no_error()
    {
        Assert.Equal(0, (await _cluster.OrcAsync(["compose", "stop", "tool"])).ExitCode);
        var (exitCode, output, _) = await _cluster.OrcAsync(["down", "-t", "5"]);

        Assert.Equal((0, ""), (exitCode, output));
        Assert.All(_cluster.Requests.OfType<SwitchStackRequest>(), each => Assert.Equal(5000, each.Ending.StopMs));
        Assert.Equal(
            [("web", true), ("", true)],
            _cluster.Requests.OfType<SwitchStackRequest>().Select(each => (string.Concat(each.Services), each.Down)));
    }

    [Theory]
    [InlineData("compose stop", "web db")]
    [InlineData("compose --profile tools stop", "tool web db")]
    [InlineData("compose kill", "web db")]
    [InlineData("down", "web db")]
    [InlineData("compose --dry-run stop", "")]
    [InlineData("--dry-run down", "")]
    public async Task A_verb_leaves_inactive_profiles_and_the_services_of_other_files_alone(string line, string stopped)
    {
        _cluster.Services.AddRange([Deployed("tool"), Deployed("other")]);

        Assert.Equal(0, (await _cluster.OrcAsync(line.Split(' '))).ExitCode);

        var requests = _cluster.Requests.OfType<SwitchStackRequest>().ToList();
        Assert.DoesNotContain(requests, request => request.Services.Count == 0);
        Assert.Equal(stopped, string.Join(' ', requests.SelectMany(request => request.Services)));
    }

    [Theory]
    [InlineData("compose --dry-run restart")]
    [InlineData("compose -p shop restart --dry-run")]
    public async Task A_restart_repeats_no_job_of_an_inactive_profile(string line)
    {
        _cluster.Services.Add(Deployed("tool"));

        var (_, output, _) = await _cluster.OrcAsync(line.Split(' '));

        Assert.Equal("would restart service shop/db\nwould restart service shop/web\n", output);
    }

    [Fact]
    public async Task A_time_for_the_stop_is_refused_if_the_servers_would_ignore_it()
    {
        _cluster.Info.FormatLevel = FormatLevel.Seventh;

        Assert.Equal(1, (await _cluster.OrcAsync(["compose", "stop", "-t", "60"])).ExitCode);
        Assert.DoesNotContain(_cluster.Requests, IsChange);
    }

    [Fact]
    public async Task A_dry_run_of_up_only_plans()
    {
        Assert.Equal(0, (await _cluster.OrcAsync(["compose", "--dry-run", "-p", "shop", "up", "-d"])).ExitCode);
        Assert.IsType<PlanStackRequest>(Assert.Single(_cluster.Requests, IsChange));
    }

    [Theory]
    [InlineData("compose ps --format {{.Name}}:{{.Service}}:{{.State}}:{{.Health}}", "shop-web-1:web:running:healthy")]
    [InlineData("compose ps -a --status exited --format {{.ExitCode}}", "3")]
    [InlineData("compose ps --services --filter status=running", "web")]
    [InlineData("compose ls --format json", """[{"Name":"shop","Status":"exited(1), running(1)"}]""")]
    [InlineData("compose port web 80", "10.0.0.7:8080")]
    [InlineData("ps shop -q", "web-id")]
    [InlineData("ps shop --filter name=^shop-w --format {{.Ports}}", "0.0.0.0:8080->80/tcp")]
    [InlineData("ps shop -aq --filter label=com.docker.compose.service=db", "db-id")]
    [InlineData("stack services shop -q --filter name=shop_w", "shop/web")]
    [InlineData("node ls --format {{.Hostname}}@{{.Address}}", "one@10.0.0.7")]
    [InlineData("compose config --hash db --format yaml -q", null)]
    public async Task Scripts_get_the_output_of_Compose(string line, string? expected)
    {
        AddReplicas();

        var (exitCode, output, error) = await _cluster.OrcAsync(line.Split(' '));

        Assert.Equal((0, expected is null ? "" : $"{expected}\n", ""), (exitCode, output, error));
    }

    [Fact]
    public async Task A_wait_returns_the_exit_code_of_a_replica_that_has_ended_before()
    {
        AddReplicas();

        Assert.Equal(3, (await _cluster.OrcAsync(["compose", "wait", "db"])).ExitCode);
    }

    [Fact]
    public async Task A_filter_that_the_list_lacks_is_refused()
    {
        AddReplicas();

        var (exitCode, output, error) = await _cluster.OrcAsync(["node", "ls", "-q", "--filter", "colour=red"]);

        Assert.Equal((2, ""), (exitCode, output));
        Assert.Contains("hostname", error, StringComparison.Ordinal);
    }

    [Fact]
    public void An_up_ends_with_its_test_and_neither_with_a_migration_nor_with_an_earlier_run()
    {
        var needed = new Dependency { Service = "db", Condition = DependencyCondition.ServiceCompletedSuccessfully };
        var file = new StackSpec { Services = { new ServiceSpec { Name = "test", DependsOn = { needed } } } };
        static Replica Ended(string service, ulong revision, int code) => new Replica
        {
            Id = $"{revision}", Service = service, CreatedRevision = revision,
            Observed = new Observed
            {
                State = code == 0 ? ReplicaState.Complete : ReplicaState.Failed, ExitCode = code,
            },
        };
        Replica[] replicas = [Ended("test", 1, 9), Ended("db", 5, 0), Ended("test", 6, 3)];
        var rule = new AbortRule(file, ["db", "test"], [replicas[0]]) { Judge = "test", Revision = 4 };

        Assert.Null(rule.FindCause(replicas[..2]));
        Assert.Equal(3, rule.ExitCodeOf(rule.FindCause(replicas)!, replicas));
    }

    [Fact]
    public void Only_the_declared_and_the_anonymous_volumes_of_the_project_go()
    {
        var db = _cluster.Services[0].Service;
        db.Spec.Container.Mounts.Add(new MountSpec { Source = "shop_lent", External = true });
        var file = new StackSpec
        {
            Volumes = { "data lent shared".Split(' ').Select(name => new VolumeSpec { Name = name }) },
        };
        var (own, foreign) =
            (VolumeNames.OfSlot("shop", "db", 1, "/cache"), VolumeNames.OfSlot("shop", "old", 1, "/a"));
        var all = new[]
            { "shop_data", "shop_data.2", own, foreign, "/srv/files", "shop_lent", "shop_old", "shop_shared" }
            .Select(name => new ClusterVolume { Name = name, Stack = "shop", Copy = new VolumeCopy() }).ToList();
        all[^1].Services.Add("blog/web");
        var project = new DeployedProject("shop", _cluster.Services, []);

        var down = new ProjectVolumes(project, [db]) { File = file, WithNamed = true, WithUnmounted = true };

        Assert.Equal(["shop_data", "shop_data.2", own], down.Choose(all).Select(volume => volume.Name));
        Assert.Equal([own], new ProjectVolumes(project, [db]).Choose(all).Select(volume => volume.Name));
    }

    [Theory]
    [InlineData("compose exec db cat")]
    [InlineData("exec -T shop/db cat")]
    public async Task The_input_of_a_command_arrives(string line) =>
        Assert.Equal((7, "rows", ""), await _cluster.OrcAsync(line.Split(' '), "rows"u8.ToArray()));

    [Fact]
    public async Task Logs_in_JSON_have_one_object_for_each_line()
    {
        _cluster.Lines.Add(
            new LogLine { ReplicaName = "web.1", Stderr = true, Text = ByteString.CopyFromUtf8("a \"b") });

        var (_, output, _) = await _cluster.OrcAsync(["logs", "-o", "json", "shop/web"]);

        Assert.Equal("a \"b", (string?)JsonNode.Parse(output)!["text"]);
        Assert.Single(output.TrimEnd().Split('\n'));
    }

    [Fact]
    public async Task A_name_that_no_stack_has_lists_its_service()
    {
        await _cluster.OrcAsync(["ps", "web"]);

        Assert.Equal("shop/web", _cluster.Requests.OfType<ListReplicasRequest>().Last().Service);
    }

    [Fact]
    public async Task A_smaller_scale_names_the_replicas_that_still_stop()
    {
        _cluster.Replicas.Add(new Replica { ServiceId = "shop/web", Service = "web", Slot = 1 });

        var (_, _, error) = await _cluster.OrcAsync(["scale", "-d", "web=0"]);

        Assert.Contains("note: still stopping: web.1;", error, StringComparison.Ordinal);
    }

    private static bool IsChange(object request) =>
        request is ApplyStackRequest or PlanStackRequest or SwitchStackRequest or StartRunRequest;

    private void AddReplicas()
    {
        _cluster.Nodes.Add(new Node { Id = "n", Hostname = "one", Description = new() { Address = "10.0.0.7" } });
        _cluster.Services[1].Service.Spec.Ports.Add(new PortSpec { Target = 80, Published = 8080 });
        Observed[] seen =
        [
            new Observed { State = ReplicaState.Failed, ExitCode = 3 },
            new Observed { State = ReplicaState.Running, Health = Health.Healthy },
        ];
        _cluster.Replicas.AddRange(_cluster.Services.Zip(seen, (status, observed) => new Replica
        {
            Id = $"{status.Service.Name}-id", ServiceId = status.Service.Id, Stack = "shop", Slot = 1, NodeId = "n",
            Service = status.Service.Name, Spec = status.Service.Spec, Observed = observed,
            Desired = DesiredState.DesiredRunning,
        }));
    }

    private static ServiceStatus Deployed(string name) => new ServiceStatus
    {
        Asked = 1,
        Service = new Service
        {
            Id = $"shop/{name}", Stack = "shop", Name = name,
            Spec = new ServiceSpec { Name = name, Replicas = 1, Container = new ContainerSpec() },
        },
    };
}
