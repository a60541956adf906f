using System.Net;
using System.Net.Sockets;
using System.Text;
using CsCheck;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Access;
using Orchestrator.Web.HttpApi;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class HttpApiTests
{
    [Fact]
    public async Task Bad_requests_get_a_status_and_a_reason()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.EnableWebAsync();
        var http = cluster.Http(await cluster.CreateTokenAsync("owner"));
        http.DefaultRequestHeaders.ExpectContinue = true;
        (string Body, int Status, string Reason)[] cases =
        [
            (new(' ', 10 << 20), 413, "at most 4 MiB"), (new('[', 100_000), 400, "depth of 32"),
            ("{\n\"service\": }", 400, "line 2"), ("[]", 400, "service, replicas"), ("{\"scale\":1}", 400, "'scale'"),
            ("{\"replicas\":\"many\"}", 400, "field replicas"), ("{\"replicas\":1,\"replicas\":2}", 400, "replicas"),
            ("{\"\\ud800\":1}", 400, "invalid JSON"), ("\ufeff{\"service\":\"x\"}", 404, "no service 'x'"),
        ];

        foreach (var (body, status, reason) in cases)
        {
            using var answer = await http.PostAsync("Api/ScaleService", new StringContent(body), ServerGroup.Deadline);
            Assert.Contains(reason, await answer.Content.ReadAsStringAsync(ServerGroup.Deadline));
            Assert.Equal(status, (int)answer.StatusCode);
        }
        Assert.Equal(405, (int)(await http.GetAsync("Api/RemoveStack?name=shop", ServerGroup.Deadline)).StatusCode);
        Assert.Equal(200, (int)(await http.GetAsync("Api/ListReplicas?all=true", ServerGroup.Deadline)).StatusCode);
        http.DefaultRequestHeaders.Add("Origin", "https://evil.example");
        Assert.Equal(403, (int)(await http.GetAsync("Api/ListReplicas", ServerGroup.Deadline)).StatusCode);
    }

    [Fact]
    public void Any_json_is_read_or_refused()
    {
        var values = Gen.OneOf(
            "null", "1", "-1e999", "\"a\"", "\"\\ud800\"", "true", "[null]", "[[]]", "{}", "{\"a\":null}", "{\"a\":1}",
            "{\"services\":[null]}", "{\"secrets\":[{\"content\":\"*\",\"kind\":9.5}]}", "tru", "{");
        var types = Gen.OneOf<MessageDescriptor>([.. RawCalls.Methods.Select(method => method.InputType)]);
        Gen.Select(types, Gen.Int[0, 8], values).Seeded().Sample(
            (type, index, value) =>
            {
                var name = type.Fields.InDeclarationOrder().ElementAtOrDefault(index)?.JsonName;
                var json = Encoding.UTF8.GetBytes($"{{\"{name}\":{value}}}");
                Assert.Null(
                    Record.Exception(() => JsonMessages.Parse(json, type)) is not ApiException and var e ? e : null);
            },
            iter: 5000);
    }

    [Fact]
    public async Task A_compose_text_gets_only_the_files_and_variables_of_its_request()
    {
        await using var cluster = await TeamCluster.StartAsync();
        ComposeProject[] refused =
        [
            cluster.Shop("env_file: /etc/os-release"), cluster.Shop("env_file: ../etc/os-release"),
            cluster.Shop("configs: [c]", "configs: {c: {file: /etc/os-release}}"),
            cluster.Shop("secrets: [c]", "secrets: {c: {environment: PATH}}"), cluster.Shop("env_file: \"a\\0\""),
            cluster.Shop("", "include: [\"\\0\"]"), cluster.Shop($"command: {new string('[', 100_000)}"),
            cluster.Shop($"command: '{string.Concat(Enumerable.Repeat("${A:-", 100_000))}'"),
        ];
        var project = cluster.Shop("env_file: conf/web.env, environment: [PATH, 'B=${HOME-none}']", "name: other");
        project.Files["conf/web.env"] = "A=1";

        foreach (var request in refused)
            await cluster.Owner.RefusedAsync("Api/ApplyCompose", request, StatusCode.InvalidArgument);
        await cluster.Owner.AskAsync("Api/ApplyCompose", project);

        var environment = cluster.State.Services["shop/web"].Spec.Container.Environment;
        Assert.Equal(["A=1", "B=none"], environment.Select(entry => $"{entry.Key}={entry.Value}").Order());
    }

    [Fact]
    public async Task One_watch_follows_the_cluster_and_sends_only_changes()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.EnableWebAsync();
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop("scale: 0"));
        var http = cluster.Http(await cluster.CreateTokenAsync("viewer"));
        await using var body = await http.GetStreamAsync("Api/WatchCluster", ServerGroup.Deadline);
        await using var updates = System.Net.ServerSentEvents.SseParser.Create(body)
            .EnumerateAsync(ServerGroup.Deadline)
            .Select(item => ClusterUpdate.Parser.ParseJson(item.Data)).GetAsyncEnumerator(ServerGroup.Deadline);
        await updates.MoveNextAsync();
        Assert.Equal("shop/web", Assert.Single(updates.Current.Services).Service.Id);

        await cluster.Owner.AskAsync("Api/RemoveStack", "'name':'shop'");

        while (updates.Current.RemovedServices is not ["shop/web"])
            Assert.True(await updates.MoveNextAsync());
        Assert.Empty(updates.Current.Services);
    }

    [Fact]
    public async Task A_port_that_is_taken_is_reported_and_opened_when_it_is_free()
    {
        await using var cluster = await TeamCluster.StartAsync();
        using var other = new TcpListener(IPAddress.Loopback, cluster.WebPort);
        other.Start();

        Assert.Contains("already in use", $"{await cluster.Owner.AskAsync("Api/SetWeb", $"'port':{cluster.WebPort}")}");

        other.Stop();
        await Wait.UntilAsync(async () => !$"{await cluster.Owner.AskAsync("Api/GetWeb")}".Contains("in use"));
    }
}
