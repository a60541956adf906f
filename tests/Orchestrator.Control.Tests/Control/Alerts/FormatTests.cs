using System.Text.Json.Nodes;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Alerts;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.State;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Alerts;

public sealed class FormatTests
{
    private const string Set = "Alerting/SetChannel";

    private static readonly ClusterState s_state = new ClusterState { Cluster = new Cluster { Id = "test" } };

    private readonly StrictReceiver _receiver = new StrictReceiver();

    [Theory]
    [InlineData("slack")]
    [InlineData("discord")]
    [InlineData("teams")]
    [InlineData("google-chat")]
    [InlineData("telegram")]
    [InlineData("ntfy")]
    [InlineData("pagerduty")]
    public async Task A_receiver_accepts_a_test_and_a_flood_in_its_format(string format)
    {
        await using var server = await LoopbackServer.StartAsync(_receiver.AnswerAsync);
        var flood = Enumerable.Range(0, 15).Select(number => new Alert
        {
            Id = $"{number}", EndedMs = number % 3,
            Finding = new Finding { Subject = "node", Problem = $"disk{number} {new string('\u20ac', 590)}" },
        });

        Assert.Null((await SendAsync(server, format, format, AlertMessage.Test(s_state))).Problem);
        Assert.Null((await SendAsync(server, format, format, AlertMessage.Of(s_state, [.. flood], []))).Problem);

        Assert.Contains(_receiver.Accepted, message => message.Body.Contains("disk0"));
        Assert.Equal(format == "slack", (await SendAsync(server, format, "", AlertMessage.Test(s_state))).IsSent);
    }

    [Fact]
    public async Task A_long_message_is_cut_between_problems()
    {
        await using var server = await LoopbackServer.StartAsync(_receiver.AnswerAsync);
        var flood = Enumerable.Range(0, 15).Select(number => new Alert
        {
            Finding = new Finding { Subject = "node", Problem = $"disk{number} {new string('x', 300)}", Remedy = "go" },
        });

        await SendAsync(server, "discord", "discord", AlertMessage.Of(s_state, [.. flood], []));

        var content = $"{JsonNode.Parse(_receiver.Accepted.Single().Body)!["content"]}";
        Assert.EndsWith("Remedy: go\n\n`orc alert ls` lists the others.", content, StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_with_two_problems_is_named_once()
    {
        var ended = "a/w a/w a/x".Split(' ').Select((service, number) => new Alert
        {
            Id = $"{number}", EndedMs = 1,
            Finding = new Finding { Subject = "services", About = service, Stack = "a", Problem = "it fails" },
        });

        Assert.Contains(" for a/w, a/x: ", AlertMessage.Of(s_state, [.. ended], []).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_end_of_an_alert_resolves_its_incident()
    {
        await using var server = await LoopbackServer.StartAsync(_receiver.AnswerAsync);
        var alert = new Alert { Id = "a", Finding = new Finding { Subject = "node", Problem = "x", Outage = true } };

        foreach (var sent in new[] { alert, new Alert(alert) { EndedMs = 1 } })
            await SendAsync(server, "pagerduty", "pagerduty", AlertMessage.Of(s_state, [sent], []));

        var events = _receiver.Accepted.Select(message => JsonNode.Parse(message.Body)!).ToList();
        Assert.Equal("critical", $"{events[0]["payload"]!["severity"]}");
        Assert.Equal($"resolve {events[0]["dedup_key"]}", $"{events[^1]["event_action"]} {events[^1]["dedup_key"]}");
    }

    [Theory]
    [InlineData("https://discord.com/api/webhooks/1/t", "discord")]
    [InlineData("https://discord.com/api/webhooks/1/t/slack", "slack")]
    [InlineData("https://prod-1.westus.logic.azure.com/workflows/1", "teams")]
    [InlineData("https://ntfy.sh/ops", "ntfy")]
    [InlineData("https://ntfy.sh/ops?tpl=yes&m={{.text}}", "")]
    [InlineData("https://notdiscord.com/api/webhooks/1/t", "")]
    public void A_known_host_gives_the_format(string url, string format) =>
        Assert.Equal(format, WebhookFormats.Guess(new Uri(url)));

    [Fact]
    public async Task Headers_and_logins_are_stored_as_secrets_and_errors_name_the_way()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await using var server = await LoopbackServer.StartAsync(_receiver.AnswerAsync);
        await using var monitor = await LoopbackServer.StartAsync(call => call.Response.WriteAsync("OK (not found)"));
        static string Request(string url, string more = "", int kind = 1) =>
            $"'channel':{{'name':'ops','kind':{kind}}},'secret':'{url}'{more}";
        Task<string> FailAsync(string request) =>
            cluster.Owner.RefusedAsync(Set, request, StatusCode.FailedPrecondition);

        await cluster.Owner.AskAsync(Set, Request($"{server.Url.Replace("//", "//u:p%40@")}/slack"));
        await cluster.Owner.AskAsync(
            Set, Request($"{server.Url}/slack", ",'headers':['Authorization: Bearer hunter2']"));
        await cluster.Owner.AskAsync("Alerting/TestChannel", "'name':'ops'");

        Assert.Equal(["Basic dTpwQA==", "Bearer hunter2", "Bearer hunter2"], _receiver.Accepted.Select(m => m.Login));
        Assert.DoesNotContain("hunter2", $"{await cluster.Owner.AskAsync("Alerting/ListAlerts")}");
        Assert.Matches("Cannot send an empty.*--format", await FailAsync(Request($"{server.Url}/discord")));
        Assert.Contains("OK (not found)", await FailAsync(Request(monitor.Url, kind: 2)));
        await cluster.Owner.RefusedAsync(
            Set, Request(server.Url, @",'headers':['A: b\nHost: c']"), StatusCode.InvalidArgument);
    }

    private static Task<Sending> SendAsync(LoopbackServer server, string receiver, string format, AlertMessage message)
    {
        var secret = new WebhookSecret($"{server.Url}/{receiver}?chat_id=-100", [], StrictReceiver.RoutingKey);
        return new AlertSender(new AlertChannel { Kind = ChannelKind.Webhook, Format = format }, secret.Serialize())
            .TrySendAsync(message, ServerGroup.Deadline);
    }
}
