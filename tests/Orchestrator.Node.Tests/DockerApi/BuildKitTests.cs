using Google.Protobuf;
using Grpc.Core;
using Orchestrator.DockerApi.BuildKit;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

[AfterGate]
public sealed class BuildKitTests
{
    private const string Copying = "FROM scratch\nCOPY data /";

    [Theory]
    [InlineData("list Dockerfile")]
    [InlineData("send Dockerfile")]
    [InlineData("list .dockerignore")]
    [InlineData("list data")]
    [InlineData("send data")]
    [InlineData("finish data")]
    [InlineData("upload")]
    [InlineData("secret")]
    [InlineData("ssh")]
    [InlineData("return")]
    [InlineData("directory")]
    [InlineData("archive")]
    public async Task A_build_ends_if_the_client_fails_or_leaves_at_a_step_and_the_next_build_works(string step)
    {
        await using var client = await OpenAsync(Running(
            "--mount=type=secret,id=key --mount=type=ssh --mount=source=data,target=/file cat /file /run/secrets/key"));
        if (step == "upload")
            client.Frontend.Options["context"] = "http://buildkit-session/archive";

        FailAt(client, step, () => { });
        Assert.Contains("planted", await FailureAsync(client));
        FailAt(client, step, client.CutSession);
        // gRPC has these words for an exception that no code has expected, and none for a deadline.
        Assert.DoesNotMatch("^$|thrown by handler|Deadline", await FailureAsync(client));
        client.Session.BeforeStep = _ => { };
        await client.BuildAsync();

        Assert.Equal(["onehunter2", "onehunter2"], client.Session.Outputs);
    }

    [Fact]
    public async Task A_build_ends_if_the_client_cannot_read_its_login()
    {
        await using var client = await OpenAsync("FROM 127.0.0.1:1/absent:1");
        FailAt(client, "login", () => { });

        Assert.Contains("planted", await FailureAsync(client));
    }

    [Theory]
    [InlineData("frontend", "raw LLB is not supported")]
    [InlineData("output", "type=oci is not supported")]
    [InlineData("name", "open Absent: no such file")]
    [InlineData("command", "exit code 1")]
    [InlineData("index", "has not asked for")]
    [InlineData("content", "cannot read Dockerfile")]
    public async Task A_bad_part_of_a_build_is_named(string part, string reason)
    {
        await using var client = await OpenAsync(part == "command" ? Running("false") : Copying);
        client.Frontend.Frontend = part == "frontend" ? "" : "dockerfile.v0";
        client.Frontend.Options["filename"] = part == "name" ? "Absent" : "Dockerfile";
        client.Job.Exporters[0].Type = part == "output" ? "oci" : "local";
        client.Session.Distort = packet => new FilePacket(packet)
        {
            Index = part == "index" ? 7 : packet.Index, Data = part == "content" ? ByteString.Empty : packet.Data,
        };

        Assert.Contains(reason, await FailureAsync(client));
    }

    [Fact]
    public async Task A_Dockerfile_with_a_known_size_and_time_is_read_again_but_the_context_is_not()
    {
        await using var client = await OpenAsync(Copying);
        await client.BuildAsync();
        await client.BuildAsync();
        (client.Session.Files["Dockerfile"], client.Session.Files["more"]) = (Copying.Replace("data", "more"), "two");

        await client.BuildAsync();

        Assert.Equal("two", client.Session.Outputs[0]);
        Assert.Single(client.Session.Steps, "send data");
    }

    [Fact]
    public async Task Each_option_without_effect_gives_a_warning()
    {
        await using var client = await OpenAsync(Copying);
        client.Frontend.Options["ulimit"] = "nofile=9";
        client.Job.Cache = new CacheSettings { Exports = { new TypedOptions { Type = "gha" } } };
        client.Job.Exporters[1].Options["compression"] = "zstd";

        var warnings = (await client.BuildAsync()).SelectMany(progress => progress.Warnings).ToList();

        Assert.All(["ulimit", "gha", "compression"], name => Assert.Single(warnings, w => w.Text.Contains(name)));
    }

    [Theory]
    [InlineData("type==exec.cachemount", "mounts", "run\n")]
    [InlineData("type==regular", "warning: the filter type=regular", "run\nrun\n")]
    public async Task A_prune_with_a_filter_removes_cache_mounts_or_warns(string filter, string answer, string kept)
    {
        await using var client = await OpenAsync(Running("--mount=type=cache,target=/c echo run >>/c/a; cat /c/a"));
        await client.BuildAsync();
        client.Session.Files["Dockerfile"] = client.Session.Files["Dockerfile"].Replace("cat", "head");

        var records = await client.CallAsync("Prune", new CachePruning { Filters = { filter } }, CacheRecord.Parser);

        await client.BuildAsync();
        Assert.StartsWith(answer, Assert.Single(records).Id);
        Assert.Equal(kept, client.Session.Outputs[0]);
    }

    [Fact]
    public async Task The_missing_history_is_explained()
    {
        await using var client = await OpenAsync(Copying);

        var refusal = await Assert.ThrowsAsync<RpcException>(() =>
            client.CallAsync("ListenBuildHistory", new NoFields(), NoFields.Parser));

        Assert.Contains("keeps no history", refusal.Status.Detail);
    }

    private static string Running(string command) =>
        $"FROM busybox:1\nRUN --network=none {command} >/result\nFROM scratch\nCOPY --from=0 /result /";

    private static async Task<BuildKitClient> OpenAsync(string dockerfile)
    {
        var client = await BuildKitClient.OpenAsync();
        var files = client.Session.Files;
        (files["Dockerfile"], files[".dockerignore"], files["data"]) = (dockerfile, "*.log", "one");
        return client;
    }

    private static void FailAt(BuildKitClient client, string step, Action fault) => client.Session.BeforeStep = each =>
    {
        if (each != step)
            return;
        fault();
        throw new RpcException(new Status(StatusCode.PermissionDenied, "planted"));
    };

    private static async Task<string> FailureAsync(BuildKitClient client) =>
        (await Assert.ThrowsAsync<RpcException>(client.BuildAsync)).Status.Detail;
}
