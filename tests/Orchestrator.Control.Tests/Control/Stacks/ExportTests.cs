using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Tests.Compose;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Stacks;

/// <summary>Exports stacks from a real server, and applies the files again.</summary>
[AfterGate]
public sealed class ExportTests : IAsyncLifetime
{
    private const string Users = "ops:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=";

    private const string Shop = """
        services:
          web:
            image: $IMAGE
            command: [serve, zq9x]
            environment: {MODE: zq9x}
            pre_start: [{command: migrate zq9x, environment: {STEP: zq9x}}]
            x-orc-probes: {readiness: {http: ":80/?key=zq9x"}}
            secrets: [key]
          db: {image: $IMAGE}
        secrets: {key: {file: key}, unused: {file: key}}
        """;

    private TeamCluster _cluster = null!;

    private List<(ServiceSpec, ulong, bool)> Services =>
        [.. _cluster.State.Services.Values.Where(s => !s.Removing).Select(s => (s.Spec, s.SpecRevision, s.Stopped))];

    private ContainerSpec Web => _cluster.State.Services["shop/web"].Spec.Container;

    public async ValueTask InitializeAsync()
    {
        _cluster = await TeamCluster.StartAsync();
        _cluster.Registry.Architectures = ["amd64", "arm64"];
        await Wait.UntilAsync(() => _cluster.State.FormatLevel == FormatLevel.Newest);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_export_of_each_example_changes_nothing(int third)
    {
        // Some examples order certificates, and a test must not call a public authority.
        await _cluster.Owner.AskAsync("Api/UpdateCluster", "'update':{'acmeDirectory':'https://127.0.0.1:1/dir'}");
        foreach (var (name, (_, written)) in ExampleFiles.All.Where((_, index) => index % 3 == third))
        {
            var spec = written.Clone();
            foreach (var service in spec.Services)
                service.Container.Image = _cluster.Image;
            await ProvideAsync(spec);
            var request = new ApplyStackRequest { Spec = spec, Accept = { "missing-volume" } };
            var (status, text) = await _cluster.Owner.TryAsync("Api/ApplyStack", request);
            Assert.True(status == StatusCode.OK, $"{name}: {text}");
            await AssertNothingChangesAsync(spec.Name);
            await _cluster.Owner.AskAsync("Api/RemoveStack", new RemoveStackRequest { Name = spec.Name });
            await Wait.UntilAsync(() => _cluster.State.Services.IsEmpty);
            foreach (var network in spec.Networks.Where(network => network.External))
                await _cluster.Owner.TryAsync("Api/RemoveNetwork", new RemoveNetworkRequest { Name = network.Id });
        }
    }

    [Fact]
    public async Task The_export_follows_scaling_rollbacks_and_stops()
    {
        await ApplyAsync(Original("first"));
        var first = Web.Secrets[0].Version;
        await ApplyAsync(Original("second"));
        await _cluster.Owner.AskAsync("Api/SteerRollout", "'service':'shop/web','verb':'ROLLOUT_UNDO'");
        await _cluster.Owner.AskAsync("Api/ScaleService", "'service':'shop/db','replicas':0");
        await _cluster.Owner.AskAsync("Api/StopStack", "'name':'shop'");

        await AssertNothingChangesAsync("shop");

        Assert.Equal(first, Web.Secrets[0].Version);
        Assert.Contains("replicas: 0", (await ExportAsync()).Compose, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_history_warns_of_an_apply_whose_version_was_rolled_back()
    {
        await ApplyAsync(Original("first"));
        await ApplyAsync(Original("second"));
        await _cluster.Owner.AskAsync("Api/SteerRollout", "'service':'shop/web','verb':'ROLLOUT_UNDO'");

        var history = await AskAsync<StackHistory>("Api/ListApplies", new ListAppliesRequest { Stack = "shop" });

        Assert.Empty(history.Applies[^2].Warnings);
        Assert.StartsWith("service web returns to version", Assert.Single(history.Applies[^1].Warnings));
    }

    [Fact]
    public async Task A_service_that_an_edit_adds_to_a_stopped_stack_is_stopped()
    {
        await ApplyAsync(Original());
        await _cluster.Owner.AskAsync("Api/StopStack", "'name':'shop'");

        await ApplyAsync(await EditAsync("services:\n", $"services:\n  more: {{image: '{Web.Image}'}}\n"));

        Assert.True(_cluster.State.Services["shop/more"].Stopped);
    }

    [Fact]
    public async Task An_edit_looks_up_only_the_changed_tag()
    {
        await ApplyAsync(Original());
        _cluster.Registry.HasMovedTag = true;
        _cluster.Registry.Requests.Clear();

        await ApplyAsync(await EditAsync("MODE: zq9x", "MODE: other"));

        Assert.Empty(_cluster.Registry.Requests);
        Assert.Equal(("other", _cluster.Registry.Digest), (Web.Environment["MODE"], Web.ImageDigest));
        await ApplyAsync(await EditAsync("app:1", "app:index"));
        Assert.Equal(
            [_cluster.Registry.Digest, _cluster.Registry.IndexDigest, _cluster.Registry.IndexDigest],
            _cluster.State.Services.Values.Select(service => service.Spec.Container.ImageDigest));
    }

    [Fact]
    public async Task A_replaced_secret_of_the_cluster_waits_until_the_key_is_deleted()
    {
        await CreateSecretAsync(SecretKind.Secret, "key", "old");
        await ApplyAsync(_cluster.Shop("secrets: [key]", "secrets: {key: {external: true}}"));
        var old = Web.Secrets[0].Version;
        await CreateSecretAsync(SecretKind.Secret, "key", "new");

        var listed = await AskAsync<ListSecretsResponse>("Api/ListSecrets", new ListSecretsRequest());
        Assert.Equal([old], listed.Secrets.Where(each => each.UsedBy.Count > 0).Select(each => each.Secret.Version));
        await AssertNothingChangesAsync("shop");
        var plan = await AskAsync<PlanStackResponse>("Api/PlanCompose", await EditAsync("shop", "shop"));
        Assert.Contains("secret key: the services keep its earlier content", string.Concat(plan.Warnings));
        await ApplyAsync(await EditAsync("    x-orc-keep: true\n", ""));

        Assert.NotEqual(old, Web.Secrets[0].Version);
    }

    [Fact]
    public async Task A_viewer_gets_placeholders_that_keep_the_values()
    {
        await ApplyAsync(Original("zq9x"));
        var before = Services;

        var export = await ExportAsync("shop", await _cluster.AsAsync("shop=viewer"));
        await ApplyAsync(new ComposeProject { Stack = "shop", Compose = export.Compose });

        Assert.True(export.ValuesHidden);
        Assert.DoesNotContain("zq9x", $"{export}", StringComparison.Ordinal);
        Assert.Equal(before, Services);
        var elsewhere = await RefusedAsync(new ComposeProject { Stack = "copy", Compose = export.Compose });
        Assert.Matches(@"compose.yaml:\d+: services.web.environment.MODE: \(hidden\) stands for", elsewhere);
        Assert.Matches(@"compose.yaml:\d+: secrets.key: has x-orc-keep, but the stack has no stored", elsewhere);
    }

    [Fact]
    public async Task A_placeholder_from_an_env_file_overwrites_nothing()
    {
        await ApplyAsync(Original());
        var project = _cluster.Shop("env_file: web.env");
        project.Files["web.env"] = "MODE=(hidden)";

        Assert.StartsWith("service web: environment.MODE: (hidden) would replace", await RefusedAsync(project));
    }

    [Fact]
    public async Task A_content_that_was_never_stored_cannot_be_kept()
    {
        await ApplyAsync(Original());

        var refusal = await RefusedAsync(await EditAsync("- key", "- unused"));

        Assert.StartsWith("secret unused: its content was not stored", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_one_of_two_applies_of_a_plan_succeeds_and_its_retry_does_too()
    {
        var projects = Enumerable.Range(0, 2)
            .Select(n => new ComposeProject(Original($"{n}")) { ExpectedRevision = 0, RequestId = $"r{n}" }).ToList();

        var answers = await Task.WhenAll(projects.Select(each => _cluster.Owner.TryAsync("Api/ApplyCompose", each)));

        Assert.Equal([StatusCode.OK, StatusCode.Aborted], answers.Select(answer => answer.Status).Order());
        Assert.Contains(answers, answer => answer.Text.Contains("context:admin has applied", StringComparison.Ordinal));
        var winner = projects[Array.FindIndex(answers, answer => answer.Status == StatusCode.OK)];
        Assert.Equal((await ExportAsync()).Revision, (await ApplyAsync(winner)).Revision);
    }

    [Fact]
    public async Task An_apply_is_refused_after_a_scale_or_a_moved_tag()
    {
        await ApplyAsync(Original());
        var planned = await PlanAsync(Original());
        await (await _cluster.AsAsync("shop=operator")).AskAsync("Api/ScaleService", "'service':'db','replicas':2");
        Assert.Contains("token:ci has scaled service db", await RefusedAsync(planned, StatusCode.Aborted));

        planned = await PlanAsync(Original());
        _cluster.Registry.HasMovedTag = true;

        Assert.Contains($"moved to {_cluster.Registry.IndexDigest}", await RefusedAsync(planned, StatusCode.Aborted));
        await ApplyAsync(await PlanAsync(Original()));
    }

    [Fact]
    public async Task An_edit_does_not_hide_where_the_file_is_kept()
    {
        var spec = Tests.Model.Specs.Stack("shop", Tests.Model.Specs.Service("web", 1, _cluster.Image));
        await _cluster.Owner.AskAsync("Api/ApplyStackPart", new ApplyStackPartRequest { Spec = spec });
        await _cluster.Owner.AskAsync("Api/ApplyStack", new ApplyStackRequest { Spec = spec });

        await ApplyAsync(await EditAsync("    image:", "    init: true\n    image:"));

        Assert.Equal(
            [(ApplyWay.Text, true), (ApplyWay.Cli, false), (ApplyWay.Docker, false)],
            (await ExportAsync()).Origins.Select(origin => (origin.Way, origin.IsEdit)));
    }

    [Theory]
    [InlineData("imgae: a", 4, 5, "unknown key")]
    [InlineData("ports: [x]", 4, 13, "got \"x\"")]
    [InlineData("x-orc-cron: {schedule: '@daily', time_zone: Mars/Base}", 2, 3, "service web: x-orc-cron time_zone")]
    [InlineData("deploy: {replicas: 2000000}", 2, 3, "service web: replicas")]
    public async Task A_check_names_places_and_asks_no_registry(string keys, int line, int column, string message)
    {
        var project = _cluster.Project("shop", $"services:\n  web:\n    image: $IMAGE\n    {keys}\nversion: '3'");

        var check = await AskAsync<CheckComposeResponse>("Api/CheckCompose", project);

        var error = Assert.Single(check.Errors);
        Assert.Equal(("compose.yaml", line, column), (error.File, error.Line, error.Column));
        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
        Assert.Equal(5, Assert.Single(check.Warnings).Line);
        Assert.Empty(_cluster.Registry.Requests);
    }

    [Fact]
    public async Task An_edit_cannot_make_a_read_only_copy_writable()
    {
        await ApplyWithFilesAsync();

        Assert.Contains("keep `:ro`", await RefusedAsync(await EditAsync("/site:ro", "/site")));
    }

    [Fact]
    public async Task A_deployer_keeps_the_files_that_an_owner_has_sent_but_gets_no_path_of_a_node()
    {
        await ApplyWithFilesAsync();
        var (version, deployer) = (Web.Mounts[0].Files.Version, await _cluster.AsAsync("shop=deployer"));
        await deployer.RefusedAsync("Api/ApplyCompose", await EditAsync("/home/ann/site", "/etc"));

        await deployer.AskAsync("Api/ApplyCompose", await EditAsync("/site:ro", "/site:ro"));
        Assert.Equal("/home/ann/site", Web.Mounts[0].Source);
        await deployer.AskAsync("Api/ApplyCompose", await EditAsync("/site:ro", "/www:ro"));

        Assert.Equal("/orc-sent-files/shop/home/ann/site", Web.Mounts[0].Source);
        Assert.Equal(version, Web.Mounts[0].Files.Version);
        await AssertNothingChangesAsync("shop");
    }

    [Fact]
    public async Task A_private_path_is_shown_as_written_and_leads_back_to_its_files()
    {
        await ApplyWithFilesAsync();
        await SendFilesAsync(await _cluster.AsAsync("shop=deployer"), _cluster.State.Stacks["shop"].Spec, "others");
        var stored = Web.Mounts[0].Clone();

        var json = PrivatePaths.AsWrittenInJson(JsonFormatter.Default.Format(_cluster.State.Stacks["shop"].Spec));
        var sent = new ApplyStackRequest { Spec = StackSpec.Parser.ParseJson(json) };
        await AskAsync<ApplyStackResponse>("Api/ApplyStack", sent);
        await _cluster.Owner.AskAsync("Api/ApplyCompose", await EditAsync(" /home/ann/site:", " /home/ann/site:"));

        Assert.DoesNotContain("orc-sent-files", json);
        Assert.Equal((true, stored), (PrivatePaths.IsPrivate(stored.Source), Web.Mounts[0]));
    }

    [Fact]
    public async Task A_rollback_tells_that_a_route_keeps_its_users()
    {
        var shop = _cluster.Shop(
            "x-orc-http: {host: a.test, port: 80, basic_auth: {users: staff}}", "secrets: {staff: {file: staff}}");
        await ApplyAsync(new ComposeProject(shop) { Files = { ["staff"] = Users } });
        await ApplyAsync(new ComposeProject(shop) { Files = { ["staff"] = $"dev{Users}" } });

        var answer = await AskAsync<ApplyStackResponse>("Api/RevertStack", new RevertStackRequest { Stack = "shop" });

        Assert.Empty(answer.Changed());
        Assert.Contains("keep the present content of secret staff", Assert.Single(answer.Warnings));
    }

    [Fact]
    public async Task A_deployer_returns_to_the_project_files_of_the_owner_without_a_permit()
    {
        await ApplyWithFilesAsync();
        var (deployer, version) = (await _cluster.AsAsync("shop=deployer"), Web.Mounts[0].Files.Version);
        await SendFilesAsync(deployer, _cluster.State.Stacks["shop"].Spec, "other files");

        await deployer.AskAsync("Api/RevertStack", "'stack':'shop'");

        var mount = Assert.Single(Web.Mounts);
        Assert.Equal(("/orc-sent-files/shop/home/ann/site", version), (mount.Source, mount.Files.Version));
    }

    [Theory, InlineData(RolloutState.RolloutPaused, false), InlineData(RolloutState.RolloutComplete, true)]
    public async Task Only_an_unfinished_update_returns_to_the_path_of_the_owner(RolloutState state, bool needsPermit)
    {
        await ApplyWithFilesAsync();
        await SendFilesAsync(await _cluster.AsAsync("shop=deployer"), _cluster.State.Stacks["shop"].Spec, "others");
        var web = _cluster.State.Services["shop/web"].Clone();
        (web.History[^1].Good, web.Rollout.State) = (true, state);

        Assert.Equal(needsPermit, StackNeeds.FindUnpermitted(_cluster.State, web, web.History[^1].Spec) is not null);
    }

    [Fact]
    public async Task An_owner_restarts_nothing_with_the_files_that_a_deployer_has_sent()
    {
        await ApplyWithFilesAsync();
        var spec = _cluster.State.Stacks["shop"].Spec;
        await SendFilesAsync(await _cluster.AsAsync("shop=deployer"), spec, "edited");
        var before = Services;

        await SendFilesAsync(_cluster.Owner, spec, "edited");

        Assert.Equal(before, Services);
    }

    private async Task ApplyWithFilesAsync()
    {
        await ApplyAsync(_cluster.Shop("volumes: ['/home/ann/site:/site:ro']"));
        await SendFilesAsync(_cluster.Owner, _cluster.State.Stacks["shop"].Spec, "files");
    }

    private static async Task SendFilesAsync(JsonCaller caller, StackSpec spec, string content)
    {
        var (path, archive) = ("/home/ann/site", ByteString.CopyFromUtf8(content));
        var offered = new OfferedPath
        {
            Path = path, Sources = { path }, Delivery = Delivery.ReadOnlyDirectory, Archive = archive,
            Digest = ByteString.CopyFrom(SHA256.HashData(archive.Span)),
        };
        await caller.AskAsync("Api/ApplyStack", new ApplyStackRequest
        {
            Spec = spec, Files = new ProjectOffer { Paths = { offered } },
        });
    }

    private async Task AssertNothingChangesAsync(string stack)
    {
        var (before, export) = (Services, await ExportAsync(stack));
        var project = new ComposeProject { Stack = stack, Compose = export.Compose };

        var answer = await ApplyAsync(await PlanAsync(project));

        Assert.Empty((await AskAsync<CheckComposeResponse>("Api/CheckCompose", project)).Errors);
        Assert.Empty(export.Warnings);
        Assert.True(answer.Actions.All(action => action.Verb == PlannedVerb.Unchanged), $"{answer}\n{export.Compose}");
        Assert.Equal(before, Services);
        Assert.Equal(export.Compose, (await ExportAsync(stack)).Compose);
    }

    private async Task ProvideAsync(StackSpec spec)
    {
        var certificates = spec.Services.SelectMany(service => service.Http)
            .SelectMany(route => new[] { route.Certificate, route.Options?.BackendTls?.Ca?.Name }).ToHashSet();
        var pem = _cluster.Group.Credentials(Role.Agent);
        foreach (var secret in spec.Secrets)
        {
            var content = certificates.Contains(secret.Name) ? $"{pem.CertificatePem}\n{pem.KeyPem}" : Users;
            if (secret.ExternalName.Length > 0)
                await CreateSecretAsync(secret.Kind, secret.ExternalName, content);
            else if (certificates.Contains(secret.Name))
                secret.Content = ByteString.CopyFromUtf8(content);
        }
        var fixedIn = spec.Services.SelectMany(service => service.Networks)
            .Where(joined => joined.Address.Length > 0).Select(joined => joined.Network).ToHashSet();
        foreach (var network in spec.Networks.Where(n => n.External && !_cluster.State.Networks.ContainsKey(n.Id)))
        {
            var subnet = fixedIn.Contains(network.Name) ? "172.28.0.0/24" : "";
            var request = $"'network':{{'name':'{network.Id}','subnet':'{subnet}'}}";
            await _cluster.Owner.TryAsync("Api/CreateNetwork", request);
        }
    }

    private async Task CreateSecretAsync(SecretKind kind, string name, string content) => await _cluster.Owner.AskAsync(
        "Api/CreateSecret",
        new CreateSecretRequest
        {
            Kind = kind, Name = name, Content = ByteString.CopyFromUtf8(content), Replace = true,
        });

    private ComposeProject Original(string key = "k") =>
        new ComposeProject(_cluster.Project("shop", Shop)) { Files = { ["key"] = key } };

    /// <summary>Replaces the first occurrence in the exported file.</summary>
    private async Task<ComposeProject> EditAsync(string old, string edited) => new ComposeProject
    {
        Stack = "shop", Compose = string.Join(edited, (await ExportAsync()).Compose.Split(old, 2)),
    };

    private async Task<ComposeProject> PlanAsync(ComposeProject project)
    {
        var plan = await AskAsync<PlanStackResponse>("Api/PlanCompose", project);
        return new ComposeProject(project) { ExpectedRevision = plan.Revision, ExpectedImages = { plan.Images } };
    }

    private Task<ApplyStackResponse> ApplyAsync(ComposeProject project) =>
        AskAsync<ApplyStackResponse>("Api/ApplyCompose", project);

    private Task<string> RefusedAsync(ComposeProject project, StatusCode status = StatusCode.InvalidArgument) =>
        _cluster.Owner.RefusedAsync("Api/ApplyCompose", project, status);

    private Task<ExportStackResponse> ExportAsync(string stack = "shop", JsonCaller? caller = null) =>
        AskAsync<ExportStackResponse>("Api/ExportStack", new ExportStackRequest { Stack = stack }, caller);

    private async Task<T> AskAsync<T>(string method, IMessage request, JsonCaller? caller = null)
        where T : IMessage, new() =>
        JsonParser.Default.Parse<T>($"{await (caller ?? _cluster.Owner).AskAsync(method, request)}");
}
