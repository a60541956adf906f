using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Sources;

[AfterGate]
public sealed class RunCheckTests
{
    [Fact]
    public async Task One_run_finds_all_needs_and_a_viewer_sees_none()
    {
        await using var team = await SourceTeam.StartAsync();
        var request = RequestOf("""
            privileged: true
                volumes: ['/films:/f', '/srv/hunter2:/h', './data:/d', './conf:/c:ro', './gone:/g:ro']
                networks: [edge]
                secrets: [key]
            networks: {edge: {external: true}}
            secrets: {key: {external: true}}
            """);
        request.Findings = new RunFindings { Needs = { new StackNeed { Name = "MEDIA" } } };
        request.UnsetTexts.Add("/films:/f");
        request.Paths.Add([ReadOnly("conf", digest: "1"), ReadOnly("gone", digest: "")]);
        CheckBeforeApply(team, request);

        await team.AddAsync();

        var needs = (await team.Cluster.Owner.AskAsync("GitSources/ListSources"))["sources"]![0]!["needs"]!.AsArray();
        Assert.Equal(
            ["MEDIA", "privileged", "path:/srv/hunter2", "gone", "network:edge", "secret:key", "edge", "key"],
            needs.Select(need => (string?)need!["name"]));
        Assert.Empty(team.Applies);
        var viewer = await team.Cluster.AsAsync("shop=viewer");
        Assert.DoesNotContain("hunter2", $"{await viewer.AskAsync("GitSources/ListSources")}");
    }

    [Fact]
    public async Task A_permit_starts_the_run_again()
    {
        await using var team = await SourceTeam.StartAsync();
        team.Node.Push("cap_add: [NET_ADMIN]");
        CheckBeforeApply(team, RequestOf("cap_add: [NET_ADMIN]"));
        Assert.Contains("it lacks the permit cap:NET_ADMIN; `orc git review shop`", (await team.AddAsync()).Message);

        await team.Cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','allow':['cap:NET_ADMIN']");

        await Wait.UntilAsync(() => team.Source.Runs[^1] is { Number: 2, State: GitRunState.Succeeded });
    }

    [Fact]
    public async Task A_later_run_goes_on_without_an_optional_variable()
    {
        await using var team = await SourceTeam.StartAsync();
        await team.AddAsync();
        var findings = new RunFindings { Needs = { new StackNeed { Name = "SMTP_HOST" } } };
        var request = new CheckRunRequest { Stack = "shop", Findings = findings, UnsetNames = { "SMTP_HOST" } };
        CheckBeforeApply(team, request);

        await team.Cluster.Owner.AskAsync("GitSources/DeployFromSource", "'stack':'shop'");

        await Wait.UntilAsync(() => team.Source.Runs[^1] is { Number: 2, State: GitRunState.Succeeded });
    }

    private static void CheckBeforeApply(SourceTeam team, CheckRunRequest request) =>
        team.Node.Deploy = async (order, apply) =>
        {
            if ((await team.Cluster.With(order.Token).TryAsync("GitSources/CheckRun", request)).Status != StatusCode.OK)
                return 1;
            await apply();
            return 0;
        };

    private static OfferedPath ReadOnly(string name, string digest) => new OfferedPath
    {
        Path = $"/srv/orc-git/shop/{name}", Sources = { $"/srv/orc-git/shop/{name}" },
        Delivery = Delivery.ReadOnlyDirectory, Digest = ByteString.CopyFromUtf8(digest),
    };

    private static CheckRunRequest RequestOf(string keys)
    {
        var text = Encoding.UTF8.GetBytes($"services:\n  web:\n    image: app\n    {keys}");
        var loaded = ComposeLoader.Load(
            "compose.yaml", "/srv/orc-git/shop", path => path == "compose.yaml" ? new MemoryStream(text) : null,
            new Dictionary<string, string>());
        return new CheckRunRequest { Stack = "shop", Spec = loaded.Spec };
    }
}
