using System.Reflection;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

[AfterGate]
public sealed class StallWatchTests
{
    [Fact]
    public void A_leader_without_requests_resigns_after_some_checks() =>
        Assert.Equal([false, false, false, false, true], Check(7, 7, 7, 7, 7));

    [Fact]
    public void A_long_request_or_a_new_heartbeat_is_no_stall()
    {
        Assert.DoesNotContain(true, Check(null, null, null, null, null, null));
        Assert.DoesNotContain(true, Check(7, 7, 7, 7, 8, 8, 8, null, 8, 8));
    }

    [Fact]
    public async Task Two_servers_elect_a_leader_again_after_the_heartbeats_have_ended()
    {
        await using var group = await ServerGroup.StartAsync(2);
        var store = (await group.LeaderAsync()).Store;
        var term = store.Term;
        // Any exception ends DotNext's loop of heartbeats without a word. The missing field causes one.
        object leading = store;
        foreach (var name in new[] { "_node", "_cluster", "state" })
            leading = FieldOf(leading.GetType(), name).GetValue(leading)!;
        FieldOf(leading.GetType(), "barriers").SetValue(leading, null);
        // The leader now has an entry that the follower lacks, so it refuses to vote for the follower.
        var change = new Change { Operations = { new Operation { Digest = new() } } };
        await Record.ExceptionAsync(async () => await store.ProposeAsync(change, ServerGroup.Deadline));

        await Wait.UntilAsync(async () => (await group.LeaderAsync()).Store.Term != term);
    }

    private static FieldInfo FieldOf(Type type, string name) =>
        type.GetField(name, BindingFlags.Instance | BindingFlags.NonPublic) ?? FieldOf(type.BaseType!, name);

    private static bool[] Check(params long?[] requests) => [.. requests.Select(new StallWatch().Check)];
}
