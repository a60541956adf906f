using System.Text.Json.Nodes;
using Orchestrator.DockerApi.Wire;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

[AfterGate]
public sealed class DockerServerTests
{
    [Theory]
    [InlineData("GET /nothing", null, 404, "page not found")]
    [InlineData("GET /v1.99/info", null, 400, "too new")]
    [InlineData("GET /v1.23/info", null, 400, "too old")]
    [InlineData("POST /containers/create", """{"Image":""", 400, "invalid JSON")]
    [InlineData("POST /containers/create", """{"Image":"busybox:1","HostConfig":{"Memory":"much"}}""", 400, "Memory")]
    [InlineData("POST /session", null, 400, "Upgrade: h2c")]
    [InlineData("GET /containers/missing/json", null, 404, "No such container")]
    [InlineData("GET /services", null, 503, "orc token create")]
    public async Task A_bad_request_is_refused_with_its_reason(string call, string? body, int status, string reason)
    {
        await using var lab = await DockerLab.OpenAsync();

        var answer = await lab.AskAsync(call, body);

        Assert.Equal(status, answer.Status);
        Assert.Contains(reason, (string?)JsonNode.Parse(answer.Text)!["message"], StringComparison.Ordinal);
        Assert.Empty(await NamesAsync(lab));
    }

    [Fact]
    public async Task A_request_above_the_size_limit_is_refused()
    {
        await using var lab = await DockerLab.OpenAsync();

        var answer = await lab.AskAsync("POST /containers/create", new string(' ', 5_000_000));

        Assert.Equal(413, answer.Status);
    }

    [Fact]
    public async Task A_container_runs_and_keeps_its_exit_code_and_output_until_it_is_removed()
    {
        await using var lab = await DockerLab.OpenAsync();
        await lab.DoAsync("POST /containers/create?name=once", Container("echo hello; exit 3"));

        await lab.DoAsync("POST /containers/once/start");

        Assert.Equal(3, (int?)(await lab.DoAsync("POST /containers/once/wait"))["StatusCode"]);
        var log = await lab.AskAsync("GET /containers/once/logs?stdout=1");
        Assert.Equal((200, "\u0001\0\0\0\0\0\0\u0006hello\n"), log);
        Assert.Equal(409, (await lab.AskAsync("POST /containers/create?name=once", Container("true"))).Status);
        await lab.DoAsync("DELETE /containers/once");
        Assert.Empty(await NamesAsync(lab));
    }

    [Fact]
    public async Task A_volume_stays_while_a_container_names_it()
    {
        await using var lab = await DockerLab.OpenAsync();
        await lab.DoAsync("POST /containers/create?name=user", Container("true", "data:/data"));

        Assert.Equal(409, (await lab.AskAsync("DELETE /volumes/data?force=1")).Status);
        await lab.DoAsync("DELETE /containers/user");
        await lab.DoAsync("DELETE /volumes/data");
        Assert.Equal(404, (await lab.AskAsync("GET /volumes/data")).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_service_sees_other_containers_only_with_a_permit_and_changes_none(bool seesAll)
    {
        await using var lab = await DockerLab.OpenAsync();
        await lab.DoAsync("POST /containers/create?name=other", Container("true"));
        var service = lab.Connect(new SocketRights("shop", seesAll));

        var (inspected, removed) = (
            await lab.AskAsync("GET /containers/other/json", client: service),
            await lab.AskAsync("DELETE /containers/other", client: service));

        Assert.Equal(seesAll ? ["/other"] : [], await NamesAsync(lab, service));
        Assert.Equal((seesAll ? 200 : 404, 403), (inspected.Status, removed.Status));
        Assert.DoesNotContain("hidden", inspected.Text, StringComparison.Ordinal);
        Assert.Contains("orc stack allow shop docker:root", removed.Text, StringComparison.Ordinal);
        Assert.Equal(["/other"], await NamesAsync(lab));
    }

    private static string Container(string script, params string[] binds) => new JsonObject
    {
        ["Image"] = "busybox:1", ["Cmd"] = new JsonArray("sh", "-c", script), ["Env"] = new JsonArray("KEY=hidden"),
        ["HostConfig"] = new JsonObject { ["Binds"] = new JsonArray([.. binds.Select(bind => (JsonNode)bind)]) },
    }.ToJsonString();

    private static async Task<List<string>> NamesAsync(DockerLab lab, HttpClient? client = null) =>
    [
        .. (await lab.DoAsync("GET /v1.24/containers/json?all=1", client: client)).AsArray()
            .Select(container => (string)container!["Names"]![0]!),
    ];
}
