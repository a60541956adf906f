using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Control.Forges;
using Orchestrator.Model;
using Orchestrator.Web.HttpApi;
using Xunit;

namespace Orchestrator.Tests.Control.Forges;

public sealed class WebhookTests
{
    private static readonly GitSource s_shop = new() { Name = "shop", Id = "1", Settings = new GitSettings() };
    private static readonly NotifySourceRequest s_good = new() { Headers = { ["x-gitlab-token"] = "right" } };
    private static readonly NotifySourceRequest s_forged = new() { Headers = { ["x-gitlab-token"] = "wrong" } };

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<string> _polls = [];
    private readonly Webhooks _hooks;
    private volatile Finding? _finding;

    public WebhookTests() => _hooks = new Webhooks(_time, _polls.Enqueue, (_, finding) => _finding = finding);

    [Fact]
    public async Task Many_webhooks_are_one_poll_now_and_one_after_them()
    {
        for (var count = 0; count < 50; count++)
            _hooks.Receive(s_shop, "right", s_good);
        _hooks.Receive(new GitSource(s_shop) { Name = "blog" }, "right", s_good);
        Assert.Equal(["shop", "blog"], _polls);

        _time.Advance(TimeSpan.FromSeconds(1));

        await Wait.UntilAsync(() => _polls.SequenceEqual(["shop", "blog", "shop"]));
    }

    [Fact]
    public void Bad_webhooks_are_one_problem_until_a_good_one_comes()
    {
        Assert.Equal(StatusCode.PermissionDenied, Refuse(s_forged));
        var first = _finding!;
        Assert.Equal(StatusCode.OutOfRange, Refuse(new NotifySourceRequest(s_good) { IsTooLarge = true }));
        Assert.Equal(StatusCode.PermissionDenied, Refuse(new NotifySourceRequest()));

        Assert.Contains("its signature is wrong", first.Problem);
        Assert.Contains("orc git webhook shop", first.Remedy);
        Assert.Equal(first, _finding);
        Assert.Empty(_polls);
        _hooks.Receive(s_shop, "right", s_good);
        Assert.Null(_finding);
    }

    [Fact]
    public async Task The_problem_ends_an_hour_after_the_last_bad_webhook()
    {
        _ = _hooks.RunAsync(ServerGroup.Deadline);
        await _time.NextTimerAsync(ServerGroup.Deadline);

        Refuse(s_forged);
        await PassAsync(59);
        Refuse(s_forged);
        await PassAsync(59);
        Assert.NotNull(_finding);
        await PassAsync(1);

        Assert.Null(_finding);
    }

    [Fact]
    public void One_client_cannot_use_the_rate_of_all()
    {
        var budget = new HookBudget(_time);
        int Flood(string client, int bytes = 0) => Enumerable.Range(0, 5000).Count(_ => budget.TryUse(client, bytes));

        Assert.Equal(HookBudget.OfOneClient, Flood("a"));
        Assert.Equal(2, Flood("b", 8 << 20));
        Assert.InRange(Enumerable.Range(0, 20).Sum(client => Flood($"{client}")), 1, HookBudget.OfAll);
        Assert.Equal(0, Flood("c"));
        _time.Advance(HookBudget.Period);
        Assert.Equal(HookBudget.OfOneClient, Flood("a"));
    }

    private StatusCode Refuse(NotifySourceRequest hook) =>
        Assert.Throws<RpcException>(() => _hooks.Receive(s_shop, "right", hook)).StatusCode;

    private async Task PassAsync(int minutes)
    {
        _time.Advance(TimeSpan.FromMinutes(minutes));
        await _time.NextTimerAsync(ServerGroup.Deadline);
    }
}
