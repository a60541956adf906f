using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Status;
using Orchestrator.Testing;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Stacks;

/// <summary>The calls of <c>orc compose</c>, from a deployer. The service web depends on db, and both have one secret.
/// </summary>
[AfterGate]
public sealed class ComposeCallTests : IAsyncLifetime
{
    private TeamCluster _cluster = null!;
    private JsonCaller _user = null!;

    private Service Web => _cluster.State.Services["shop/web"];

    private Service Db => _cluster.State.Services["shop/db"];

    public async ValueTask InitializeAsync()
    {
        _cluster = await TextCluster.StartAsync();
        _cluster.Registry.Architectures = ["amd64"];
        _user = await _cluster.AsAsync("shop=deployer+logs other=deployer");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task An_apply_of_one_service_leaves_the_spec_the_secret_and_the_stop_of_another()
    {
        await UpAsync(File());
        await _user.AskAsync("Api/ScaleService", "'service':'shop/db','replicas':2");
        await _user.AskAsync("Api/StopStack", "'name':'shop','services':['db']");
        var (db, web) = (Db, Web);
        _cluster.Registry.HasMovedTag = true;

        var scope = new ApplyScope { Services = { "web" } };
        var done = await ApplyAsync(new ApplyStackRequest { Spec = File("blue"), Scope = scope });

        Assert.Equal((db.Spec, db.SpecRevision, true), (Db.Spec, Db.SpecRevision, Db.Stopped));
        Assert.Equal(("blue", _cluster.Registry.IndexDigest), (ColorOf(Web), DigestOf(Web)));
        Assert.NotEqual(web.Spec.Container.Secrets[0].Version, Web.Spec.Container.Secrets[0].Version);
        Assert.DoesNotContain("db", done.Changed());
    }

    [Fact]
    public async Task A_service_that_the_file_lacks_stays_unless_orphans_are_removed()
    {
        await UpAsync(File());
        var smaller = File();
        smaller.Services.RemoveAt(1);

        var kept = await UpAsync(smaller);
        var scope = new ApplyScope { RemovesOrphans = true };
        var inProfile = new ProjectFacts { Inactive = { "web" } };
        await ApplyAsync(new ApplyStackRequest { Spec = smaller, Scope = scope, Project = inProfile });

        Assert.Contains(kept.Warnings, warning => warning.StartsWith("service web is not in the file"));
        Assert.False(Web.Removing);
        Assert.Contains("web", (await ApplyAsync(new ApplyStackRequest { Spec = smaller, Scope = scope })).Changed());
    }

    [Fact]
    public async Task A_plain_apply_leaves_the_service_of_a_forgotten_profile_alone()
    {
        await UpAsync(File());
        var (web, smaller) = (Web, File("blue"));
        smaller.Services.RemoveAt(1);

        var inProfile = new ProjectFacts { Inactive = { "web" } };
        var done = await ApplyAsync(new ApplyStackRequest { Spec = smaller, Project = inProfile });

        Assert.Equal((false, web.SpecRevision, "blue"), (Web.Removing, Web.SpecRevision, ColorOf(Db)));
        Assert.Contains(done.Warnings, warning => warning.StartsWith("service web stays as it is"));
        Assert.Equal(["db"], AppliedChange.Of(done).Judged);
        Assert.Contains("web", (await ApplyAsync(new ApplyStackRequest { Spec = smaller })).Changed());
    }

    [Fact]
    public async Task A_service_can_come_before_its_dependency_and_can_begin_stopped()
    {
        await ApplyAsync(new ApplyStackRequest { Spec = File(), Scope = new ApplyScope { Services = { "web" } } });
        var first = Web.SpecRevision;
        Assert.Equal(["shop/web"], _cluster.State.Services.Keys);

        await ApplyAsync(new ApplyStackRequest { Spec = File(), Scope = new ApplyScope { OnlyCreates = true } });

        Assert.Equal((true, false, first), (Db.Stopped, Web.Stopped, Web.SpecRevision));
    }

    [Fact]
    public async Task Only_a_pull_moves_a_tag_and_a_later_apply_outranks_it()
    {
        await UpAsync(File());
        _cluster.Registry.HasMovedTag = true;
        await _user.AskAsync("Api/RemoveService", "'service':'shop/web'");
        await _user.AskAsync("Api/RemoveService", "'service':'shop/db'");

        await UpAsync(File("blue"));
        await _user.AskAsync("Api/PullImages", new PullImagesRequest { Spec = File() });
        Assert.Equal(_cluster.Registry.Digest, DigestOf(Db));
        _cluster.Registry.HasMovedTag = false;
        await UpAsync(File());
        Assert.Equal(_cluster.Registry.IndexDigest, DigestOf(Db));

        (_cluster.Registry.Architectures, _cluster.Registry.HasMovedTag) = (["amd64", "arm64"], true);
        await ApplyAsync(new ApplyStackRequest { Spec = File() });
        Assert.Empty((await UpAsync(File())).Changed());
    }

    [Fact]
    public async Task A_pull_reports_a_registry_that_fails()
    {
        await UpAsync(File());
        _cluster.Registry.IsEmpty = true;

        var answer = await _user.CallAsync<PullImagesResponse>(
            "Api/PullImages", new PullImagesRequest { Spec = File() });

        Assert.Equal(2, answer.Services.Count(pull => pull is { Digest: "", Problem.Length: > 0 }));
        Assert.Empty(_cluster.State.Stacks["shop"].Pulled);
    }

    [Fact]
    public async Task A_forced_service_gets_one_new_version()
    {
        await UpAsync(File());
        var scope = new ApplyScope { Recreated = { "web" } };

        await ApplyAsync(new ApplyStackRequest { Spec = File(), Scope = scope });
        Assert.Equal((2, 1), (Web.Version, Db.Version));
        await ApplyAsync(new ApplyStackRequest { Spec = File("blue"), Scope = scope });
        Assert.Equal(3, Web.Version);
    }

    [Fact]
    public async Task A_service_that_is_down_lends_its_port_and_cannot_start_while_another_has_it()
    {
        await UpAsync(File());
        var other = new ApplyStackRequest { Spec = new StackSpec(File()) { Name = "other" } };
        await _user.AskAsync("Api/StopStack", "'name':'shop'");
        await _user.RefusedAsync("Api/ApplyStack", other, StatusCode.InvalidArgument);

        await _user.AskAsync("Api/StopStack", "'name':'shop','down':true");
        Assert.Empty(EndpointView.Compute(_cluster.State, Web)!.Ports);
        await ApplyAsync(other);

        Assert.Contains("port 8080", await _user.RefusedAsync("Api/StartStack", "'name':'shop'", StatusCode.Aborted));
        await ApplyAsync(new ApplyStackRequest { Spec = File(), Scope = new ApplyScope { Services = { "db" } } });
        Assert.Equal((false, true), (Db.Stopped, Web.Down));
        Assert.Contains(await _cluster.AuditAsync(), record => record.Action == "take down stack shop");
    }

    [Theory]
    [InlineData("['db']", false)]
    [InlineData("['db','web']", true)]
    public async Task An_edit_stops_its_new_service_only_in_a_stopped_stack(string stopped, bool isExpected)
    {
        await UpAsync(File());
        await _user.AskAsync("Api/StopStack", $"'name':'shop','services':{stopped}");
        var edited = File();
        edited.Services.Add(new ServiceSpec(edited.Services[0]) { Name = "cache" });

        await ApplyAsync(new ApplyStackRequest { Spec = edited, KeepsStored = true });

        Assert.Equal((true, isExpected), (Db.Stopped, _cluster.State.Services["shop/cache"].Stopped));
    }

    [Fact]
    public async Task A_run_takes_the_file_and_applies_nothing()
    {
        var started = await _user.CallAsync<StartRunResponse>("Api/StartRun", RunOf(File("blue")));

        var run = _cluster.State.Services[started.Run];
        Assert.Equal(("blue", true), (ColorOf(run), run.Run.Attached));
        Assert.Contains(run.Spec.Container.Secrets[0].Version, _cluster.State.Secrets.Keys);
        Assert.Empty(_cluster.State.Stacks);
        Assert.Contains(await _cluster.AuditAsync(), record => record.Action == "run shop/web migrate");
    }

    [Fact]
    public async Task A_run_needs_the_permits_and_the_consent_of_an_apply()
    {
        await UpAsync(File());
        var (privileged, emptied, mounting) = (File(), RunOf(File("")), RunOf(File()));
        privileged.Services[1].Container.Privileged = true;
        mounting.Spec.Container.Mounts.Add(new MountSpec { Type = MountType.Bind, Source = "/etc", Target = "/host" });

        Assert.Contains("privileged", await _user.RefusedAsync("Api/StartRun", RunOf(privileged)));
        Assert.Contains("/etc", await _user.RefusedAsync("Api/StartRun", mounting));
        Assert.Contains("secret key would be empty", (await _user.TryAsync("Api/StartRun", emptied)).Text);
        emptied.Project.Accept.Add("lost-value");
        await _user.AskAsync("Api/StartRun", emptied);
    }

    [Fact]
    public async Task The_streams_of_a_run_need_the_right_to_read_logs_and_no_other_replica_has_them()
    {
        await UpAsync(File());
        await Wait.UntilAsync(() => _cluster.State.ReplicasOf("shop/db").All.Any());
        const string Attach = "'start':{'replica':'shop/db','attach':true}";
        var blind = _cluster.With(await _cluster.CreateTokenAsync("shop=deployer", "blind"));

        await blind.RefusedAsync("Api/StartRun", RunOf(File()));
        await blind.RefusedAsync("Api/Exec", Attach);
        Assert.Contains(
            "waits for no client", await _user.RefusedAsync("Api/Exec", Attach, StatusCode.FailedPrecondition));
    }

    private static string ColorOf(Service service) => service.Spec.Container.Environment["COLOR"];

    private static string DigestOf(Service service) => service.Spec.Container.ImageDigest;

    private static StartRunRequest RunOf(StackSpec file) => new StartRunRequest
    {
        Project = new ApplyStackRequest { Spec = file, Scope = new ApplyScope { Services = { "web" } } },
        Spec = new ServiceSpec { Container = new ContainerSpec { Command = { "migrate" }, CommandSet = true } },
        Attached = true,
    };

    private Task<ApplyStackResponse> UpAsync(StackSpec file) =>
        ApplyAsync(new ApplyStackRequest { Spec = file, Scope = new ApplyScope { KeepsDigests = true } });

    private Task<ApplyStackResponse> ApplyAsync(ApplyStackRequest request) =>
        _user.CallAsync<ApplyStackResponse>("Api/ApplyStack", request);

    private StackSpec File(string color = "red")
    {
        var container = new ContainerSpec
        {
            Image = _cluster.Image, Environment = { ["COLOR"] = color },
            Secrets = { new SecretMount { Source = "key", Target = "/run/secrets/key" } },
        };
        var db = new ServiceSpec
        {
            Name = "db", Replicas = 1, Container = container,
            Networks = { new NetworkAttachment { Network = "default" } },
        };
        var web = new ServiceSpec(db)
        {
            Name = "web", DependsOn = { new Dependency { Service = "db", Required = true } },
            Ports = { new PortSpec { Target = 80, Published = 8080 } },
        };
        return new StackSpec
        {
            Name = "shop", Services = { db, web }, Networks = { new NetworkSpec { Name = "default" } },
            Secrets = { new SecretSpec { Name = "key", Content = ByteString.CopyFromUtf8(color) } },
        };
    }
}
