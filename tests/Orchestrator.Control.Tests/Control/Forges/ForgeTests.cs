using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Forges;

/// <summary>Real servers get webhooks and post statuses. They have no node, so the tests record the commits.</summary>
[AfterGate]
public sealed class ForgeTests
{
    private readonly ConcurrentQueue<string> _statuses = [];
    private volatile int _answer = 201;

    [Fact]
    public async Task Bad_webhooks_leave_no_trace_but_one_problem()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await using var forge = await AddSourceAsync(cluster);
        await cluster.EnableWebAsync();
        var hook = await cluster.Owner.AskAsync(
            "GitSources/RotateSourceKey", new RotateSourceKeyRequest { Name = "shop", Key = SourceKey.Webhook });
        var (http, path, secret) = (cluster.Http(null), $"{hook["webhookPath"]}", $"{hook["webhookSecret"]}");
        await cluster.Owner.AskAsync("GitSources/SyncSource", "'name': 'shop'");
        var revision = cluster.State.Revision;

        Assert.Equal(404, await SendAsync(http, path + "0", secret, 100));
        Assert.Equal(404, await SendAsync(http, path + "0", secret, 100_000));
        Assert.Equal(405, (int)(await http.GetAsync(path, ServerGroup.Deadline)).StatusCode);
        Assert.Empty(await ProblemsAsync(cluster, "webhook"));
        Assert.Equal(413, await SendAsync(http, path, secret, WebhookProof.BodyBytesMost + 1));
        for (var count = 0; count < 20; count++)
            Assert.Equal(403, await SendAsync(http, path, "forged", count));

        Assert.Contains("it exceeds 8 MiB", Assert.Single(await ProblemsAsync(cluster, "webhook")));
        Assert.Equal(revision, cluster.State.Revision);
        Assert.Equal(200, await SendAsync(http, path, secret, WebhookProof.BodyBytesMost));
        Assert.Empty(await ProblemsAsync(cluster, "webhook"));
        Assert.Equal(413, await SendAsync(http, path, secret, WebhookProof.BodyBytesMost + 1, isChunked: true));
        await Wait.UntilAsync(async () => await SendAsync(http, path, "forged", 4 << 20) == 429);
        Assert.DoesNotContain(await cluster.AuditAsync(), record => record.Outcome == AuditOutcome.Refused);
    }

    [Fact]
    public async Task Strangers_can_send_no_other_large_message()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.EnableWebAsync();

        Assert.Contains("only by the HTTP API", await cluster.Stranger.RefusedAsync(
            "GitSources/NotifySource", new NotifySourceRequest(), StatusCode.Unauthenticated));
        Assert.Equal(404, await SendAsync(cluster.Http(null), "GitSources/NotifySource", "", 100));
        Assert.Equal(413, await SendAsync(cluster.Http(null), "Auth/LogIn", "", 20_000));
    }

    [Fact]
    public async Task A_dead_forge_and_a_new_leader_lose_no_status()
    {
        await using var cluster = await TeamCluster.StartAsync(3);
        await using var forge = await AddSourceAsync(cluster);
        await RecordCommitAsync(cluster, 'a');
        await Wait.UntilAsync(() => cluster.State.Sources["shop"].Runs[0].HasTold);

        _answer = 503;
        await RecordCommitAsync(cluster, 'b');
        await Wait.UntilAsync(() => _statuses.Contains("503 b orc/shop pending"));
        await cluster.Group.StopAsync(await cluster.Group.LeaderAsync());
        _answer = 201;

        await Wait.UntilAsync(() => CommitStatuses.Due(cluster.State.Sources["shop"]).Count == 0);
        Assert.Equal(
            ["201 a orc/shop pending", "201 b orc/shop pending", "201 a orc/shop success"],
            _statuses.Where(status => status.StartsWith("201", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_refused_token_is_one_problem_until_it_is_replaced()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await using var forge = await AddSourceAsync(cluster);
        _answer = 401;
        await RecordCommitAsync(cluster, 'a');

        await Wait.UntilAsync(async () => (await ProblemsAsync(cluster, "status")).Count > 0);
        var problem = Assert.Single(await ProblemsAsync(cluster, "status"));
        Assert.Matches("401.*orc git set shop --token-file FILE", problem);
        _answer = 201;
        var source = cluster.State.Sources["shop"];
        await cluster.Owner.AskAsync("GitSources/UpdateSource", new SourceRequest
        {
            Name = "shop", Settings = source.Settings, SettingsRevision = source.SettingsRevision, Token = "new",
        });

        await Wait.UntilAsync(() => _statuses.Contains("201 a orc/shop pending"));
        Assert.Empty(await ProblemsAsync(cluster, "status"));
    }

    private async Task<LoopbackServer> AddSourceAsync(TeamCluster cluster)
    {
        var forge = await LoopbackServer.StartAsync(async context =>
        {
            var body = (await JsonNode.ParseAsync(context.Request.Body))!;
            var answer = context.Response.StatusCode = _answer;
            _statuses.Enqueue($"{answer} {context.Request.Path.Value![^1]} {body["context"]} {body["state"]}");
        });
        var settings = new GitSettings
        {
            Url = $"{forge.Url}/ann/shop.git", Directory = ".", Stack = "shop", Forge = Forge.Gitea, AllowsHttp = true,
        };
        await cluster.Owner.AskAsync(
            "GitSources/AddSource", new SourceRequest { Name = "shop", Settings = settings, Token = "old" });
        return forge;
    }

    private static async Task RecordCommitAsync(TeamCluster cluster, char digit)
    {
        var head = new ReadHead
        {
            SettingsRevision = cluster.State.Sources["shop"].SettingsRevision,
            Commit = new GitCommit { Id = new string(digit, 40) },
            Stacks = { new ReadStack { Name = "shop", Directory = ".", Digest = ByteString.CopyFrom((byte)digit) } },
        };
        var operation = new Operation { ChangeSource = new ChangeSource { Source = "shop", ReadHead = head } };
        var leader = await cluster.Group.LeaderAsync();
        Assert.Null((await leader.Store.ProposeAsync(new Change { Operations = { operation } }, ServerGroup.Deadline))
            .Refusal);
    }

    private static async Task<SourceStatus> ShowAsync(TeamCluster cluster) =>
        ListSourcesResponse.Parser.ParseJson($"{await cluster.Owner.AskAsync("GitSources/ListSources")}").Sources[0];

    private static async Task<List<string>> ProblemsAsync(TeamCluster cluster, string part) =>
        [.. (await ShowAsync(cluster)).Findings.Where(f => f.Part == part).Select(f => $"{f.Problem}; {f.Remedy}")];

    private static async Task<int> SendAsync(
        HttpClient http, string path, string secret, int bytes, bool isChunked = false)
    {
        var body = RandomNumberGenerator.GetBytes(bytes);
        using var post = new HttpRequestMessage(HttpMethod.Post, path) { Content = new ByteArrayContent(body) };
        var signature = Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), body));
        post.Headers.Add("X-Hub-Signature-256", $"sha256={signature}");
        post.Headers.TransferEncodingChunked = isChunked;
        using var answer = await http.SendAsync(post, ServerGroup.Deadline);
        return (int)answer.StatusCode;
    }
}
