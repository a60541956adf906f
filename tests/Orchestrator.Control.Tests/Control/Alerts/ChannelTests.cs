using System.Net;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Control.Alerts;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Alerts;

[AfterGate]
public sealed class ChannelTests : IDisposable
{
    private readonly HttpListener _receiver = new() { Prefixes = { $"http://127.0.0.1:{TestPorts.Next()}/" } };

    public ChannelTests() => _receiver.Start();

    private string Url => $"{_receiver.Prefixes.Single()}hunter2";

    public void Dispose() => _receiver.Close();

    [Fact]
    public async Task A_monitor_is_pinged_and_its_failure_is_a_finding_without_its_url()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var request = new SetChannelRequest { Channel = new() { Name = "out", Kind = ChannelKind.Ping }, Secret = Url };
        await Task.WhenAll(cluster.Owner.AskAsync("Alerting/SetChannel", request), ReceiveAsync());

        await ReceiveAsync(503);

        await Wait.UntilAsync(async () => $"{await cluster.Owner.AskAsync("Api/Examine")}".Contains("out gets no"));
        foreach (var method in new[] { "Alerting/ListAlerts", "Accounts/ListAudit", "Api/ListSecrets" })
            Assert.DoesNotContain("hunter2", $"{await cluster.Owner.AskAsync(method)}");
        var removal = new RemoveSecretRequest { Name = "cluster-alert-out" };
        var refusal = await cluster.Owner.RefusedAsync("Api/RemoveSecret", removal, StatusCode.FailedPrecondition);
        Assert.Contains("orc alert channel rm out", refusal);
    }

    [Fact]
    public async Task A_failed_test_marks_the_channel()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var channel = new AlertChannel { Name = "ops", Kind = ChannelKind.Webhook };
        var request = new SetChannelRequest { Channel = channel, Secret = Url };
        await Task.WhenAll(cluster.Owner.AskAsync("Alerting/SetChannel", request), ReceiveAsync());

        var test = new ChannelName { Name = "ops" };
        await Task.WhenAll(
            cluster.Owner.RefusedAsync("Alerting/TestChannel", test, StatusCode.FailedPrecondition), ReceiveAsync(500));

        Assert.Contains("500", $"{await cluster.Owner.AskAsync("Alerting/ListAlerts")}");
    }

    [Fact]
    public async Task A_secret_with_the_name_of_a_channel_is_an_ordinary_one_and_is_not_replaced()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/CreateSecret", "'name':'cluster-alert-ops','content':'eA=='");
        var channel = new AlertChannel { Name = "ops", Kind = ChannelKind.Webhook };
        var request = new SetChannelRequest { Channel = channel, Secret = Url };

        var refusal = await cluster.Owner.RefusedAsync("Alerting/SetChannel", request, StatusCode.FailedPrecondition);

        Assert.Contains("would replace the secret", refusal);
        await cluster.Owner.AskAsync("Api/RemoveSecret", new RemoveSecretRequest { Name = "cluster-alert-ops" });
    }

    [Fact]
    public async Task A_webhook_gets_markup_as_text()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var alert = new Alert { Finding = new() { Problem = "``` <!channel> @all [a](b)" } };
        var message = AlertMessage.Of(cluster.State, [alert], []);
        var received = ReceiveAsync();

        Assert.Null((await new AlertSender(new() { Kind = ChannelKind.Webhook }, Url)
            .TrySendAsync(message, CancellationToken.None)).Problem);

        var json = JsonNode.Parse(await received)!;
        Assert.DoesNotMatch(@"```|<|@all|\]\(", $"{json["text"]}");
        Assert.Equal(alert.Finding.Problem, $"{json["alerts"]![0]!["problem"]}");
    }

    [Fact]
    [Slow(Part.Cluster)]
    public async Task A_mail_server_that_never_greets_is_refused_while_the_cluster_works()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var mail = new MailSettings { Port = new Uri(Url).Port, Tls = "none", From = "a@b.c", To = { "d@e.f" } };
        var request = new SetChannelRequest { Channel = new() { Name = "ops", Host = "127.0.0.1", Mail = mail } };

        var refusal = cluster.Owner.RefusedAsync("Alerting/SetChannel", request, StatusCode.FailedPrecondition);
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop());

        Assert.False(refusal.IsCompleted);
        Assert.Contains("no answer within 20 s", await refusal);
        Assert.Empty(cluster.State.Alerts.Channels);
    }

    [Fact]
    public async Task A_leader_that_can_store_nothing_still_tells_of_its_full_disk()
    {
        using var disk = SmallDisk.Mount();
        await using var group = new ServerGroup();
        await group.AddAsync(group.Options() with { DataDirectory = Path.Combine(disk.Path, "data") });
        using var server = new ServerChannel([group.Servers[0].ApiAddress], group.Credentials(Role.Admin));
        var channel = new AlertChannel { Name = "ops", Kind = ChannelKind.Webhook };
        using var call = new Alerting.AlertingClient(server).SetChannelAsync(
            new SetChannelRequest { Channel = channel, Secret = Url }, cancellationToken: ServerGroup.Deadline);
        await Task.WhenAll(call.ResponseAsync, ReceiveAsync());

        disk.Fill("fill");
        await Wait.UntilAsync(async () => (await ReceiveAsync()).Contains("disk is full, so failed replicas"));

        File.Delete(Path.Combine(disk.Path, "fill"));
        await Wait.UntilAsync(async () => (await ReceiveAsync()).Contains("the cluster no longer has its disk"));
    }

    private async Task<string> ReceiveAsync(int status = 200)
    {
        var call = await _receiver.GetContextAsync().WaitAsync(Wait.Limit);
        using var response = call.Response;
        using var body = new StreamReader(call.Request.InputStream);
        response.StatusCode = status;
        return await body.ReadToEndAsync();
    }
}
