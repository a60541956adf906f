using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class DailyWorkTests
{
    [Fact]
    public async Task The_use_of_a_token_is_recorded_once_and_its_successor_is_unused()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("viewer");
        long UsedMs() => cluster.State.Accounts.Logins.Values.Single().UsedMs;
        Assert.Equal(0, UsedMs());

        await user.AskAsync("Api/ListStacks");
        await Wait.UntilAsync(() => UsedMs() > 0);
        var first = UsedMs();
        await user.AskAsync("Api/ListStacks");
        Assert.Contains($"{first}", $"{await cluster.Owner.AskAsync("Accounts/ListLogins")}", StringComparison.Ordinal);

        await cluster.Owner.AskAsync("Accounts/RotateToken", "'name':'ci'");
        Assert.Equal(0, UsedMs());
    }

    [Fact]
    public async Task A_stopped_stack_does_not_start_with_a_withdrawn_permit()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer");
        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','allow':['cap:NET_ADMIN']");
        await user.AskAsync("Api/ApplyCompose", cluster.Shop("cap_add: [NET_ADMIN]"));
        await user.AskAsync("Api/StopStack", "'name':'shop'");
        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','deny':['cap:NET_ADMIN']");

        var refusal = await user.RefusedAsync("Api/StartStack", "'name':'shop'");

        Assert.Contains("cap:NET_ADMIN", refusal, StringComparison.Ordinal);
        Assert.True(cluster.State.Services["shop/web"].Stopped);
        await cluster.Owner.AskAsync("Api/StartStack", "'name':'shop'");
        Assert.False(cluster.State.Services["shop/web"].Stopped);
    }

    [Fact]
    public async Task A_short_silence_does_not_cut_the_longer_one_of_a_colleague()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var longer = await cluster.Owner.AskAsync("Alerting/SetSilence", "'lastsMs':8000000");

        var answer = await (await cluster.AsAsync("operator")).AskAsync("Alerting/SetSilence", "'lastsMs':1000000");

        Assert.Equal($"{longer}", $"{answer}");
    }

    [Fact]
    public async Task The_trail_is_cut_at_a_time_before_the_newest_records_are_taken()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.CreateTokenAsync("viewer", "first");
        var untilMs = (await cluster.AuditAsync())[^1].AtMs + 1;
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > untilMs);
        await cluster.CreateTokenAsync("viewer", "second");

        var request = new ListAuditRequest { UntilMs = untilMs, Last = 1 };
        var found = await cluster.Owner.AskAsync("Accounts/ListAudit", request);

        Assert.Contains("create token first", $"{found}", StringComparison.Ordinal);
    }
}
