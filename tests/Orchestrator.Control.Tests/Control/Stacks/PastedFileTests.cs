using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Stacks;

/// <summary>Applies texts that need variables, files and a directory.</summary>
[AfterGate]
public sealed class PastedFileTests : IAsyncLifetime
{
    private TeamCluster _cluster = null!;

    private JsonCaller Owner => _cluster.Owner;

    public async ValueTask InitializeAsync() => _cluster = await TextCluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_deployer_mounts_directories_and_files_of_the_stack_as_the_owner_does()
    {
        var project = _cluster.Shop("volumes: ['./data/db:/a', '$PWD/conf:/b', './site.conf:/c:ro']");
        project.Files.Add(new Dictionary<string, string> { ["conf/d/app.ini"] = "a", ["site.conf"] = "b" });

        await (await _cluster.AsAsync("shop=deployer")).ApplyTextAsync(project);

        var mounts = _cluster.State.Services["shop/web"].Spec.Container.Mounts;
        Assert.Equal("/srv/orc-stacks/shop/data/db", mounts[0].Source);
        Assert.Equal([null, Delivery.WritableDirectory, Delivery.ReadOnlyFile], mounts.Select(m => m.Files?.Delivery));
        Assert.Empty((await Owner.ApplyTextAsync(project)).Changed());
        project.Files["site.conf"] = "c";
        Assert.Equal(["web"], (await Owner.ApplyTextAsync(project)).Changed());
    }

    [Fact]
    public async Task A_deployer_gets_no_path_that_could_be_a_link_or_that_leaves_the_stack()
    {
        var deployer = await _cluster.AsAsync("shop=deployer");
        await Owner.ApplyTextAsync(new ComposeProject(_cluster.Shop("volumes: ['../shop/x:/a']")) { Stack = "blog" });
        await deployer.ApplyTextAsync(_cluster.Shop("volumes: ['./data:/a']"));
        await deployer.AskAsync("Api/RemoveStack", "'name':'shop'");

        foreach (var mount in "./data/link:/a ./data/link:/a:ro .:/a ../blog/y:/a ./x:/a ./n:/a,./n/m:/b".Split(' '))
        {
            var refusal = await deployer.DeniedAsync(_cluster.Shop($"volumes: [{mount}]"));
            Assert.Contains("path:/srv/orc-stacks/", refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_preview_gets_the_files_of_a_text_but_no_directory_of_a_node()
    {
        var project = _cluster.Shop("volumes: ['./data:/a', './site.conf:/b:ro']");
        project.Files.Add("site.conf", "a");
        var deployer = await _cluster.AsAsync("shop=deployer");
        await deployer.ApplyTextAsync(project);

        await deployer.ApplyTextAsync(new ComposeProject(project) { Stack = "shop.pr-1" });

        var mounts = _cluster.State.Services["shop.pr-1/web"].Spec.Container.Mounts;
        Assert.Equal((MountType.Volume, Delivery.ReadOnlyFile), (mounts[0].Type, mounts[1].Files.Delivery));
    }

    [Fact]
    public async Task The_check_asks_for_what_is_missing_and_names_what_has_no_effect()
    {
        var project = _cluster.Shop(
            "env_file: [stack.env, {path: o.env, required: false}], user: $WHO, volumes: [./a.conf:/a, ./conf.d:/b]",
            "secrets: {key: {file: ./keys/a}}");
        var check = await Owner.CallAsync<CheckComposeResponse>("Api/CheckCompose", project);
        Assert.Equal(["WHO"], check.MissingVariables);
        Assert.Equal(["keys/a", "stack.env"], check.MissingFiles.Order());
        Assert.DoesNotContain("/srv", $"{check}", StringComparison.Ordinal);

        project.Files.Add(check.MissingFiles.Append("spare").ToDictionary(name => name, _ => "A=1"));
        project.Files.Add(".env", "ID=1\nWHO=$ID\nVERSION=2");
        check = await Owner.CallAsync<CheckComposeResponse>("Api/CheckCompose", project);

        Assert.Equal(["a.conf"], check.MissingFiles);
        Assert.Equal([".env VERSION", "spare ", "a.conf "], check.Warnings.Select(each => $"{each.File} {each.Field}"));
    }

    [Fact]
    public async Task The_export_drops_the_dependency_on_a_removed_service()
    {
        const string Text = "services: {web: {image: $IMAGE, depends_on: [db]}, db: {image: $IMAGE}}";
        await Owner.ApplyTextAsync(_cluster.Project("shop", Text));
        await Owner.AskAsync("Api/RemoveService", "'service':'shop/db'");

        var done = await Owner.ApplyTextAsync(_cluster.Project("shop", (await Owner.ReadTextAsync()).Compose));

        Assert.Equal(PlannedVerb.Update, done.Actions.Single(action => action.Kind == "service").Verb);
    }

    [Fact]
    public async Task An_edit_of_a_Traefik_label_moves_the_route_or_stops_the_apply()
    {
        var project = _cluster.Shop(
            "expose: [80], labels: ['traefik.http.routers.web.rule=Host(`a.test`)']", "x-orc-traefik: routes");
        await Owner.ApplyTextAsync(project);
        var read = await Owner.ReadTextAsync();

        project.Compose = read.Compose.Replace("`a.test", "`b.test", StringComparison.Ordinal);
        var refusal = await Owner.RefusedAsync("Api/ApplyCompose", project, StatusCode.FailedPrecondition);
        project.Compose = read.Text.Compose.Replace("`a.test", "`b.test", StringComparison.Ordinal);
        await Owner.ApplyTextAsync(project);

        Assert.Contains("(risk: ignored-labels)", refusal);
        Assert.Equal("b.test", _cluster.State.Services["shop/web"].Spec.Http[0].Host);
    }
}
