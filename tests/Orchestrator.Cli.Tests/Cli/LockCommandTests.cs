using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class LockCommandTests : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_key_is_shown_by_lock_and_read_by_unlock_from_standard_input()
    {
        Assert.Contains("\n  ORC-1-unlock-abc\n", (await _cluster.OrcAsync(["cluster", "lock"])).Output, StringComparison.Ordinal);
        var unlocked = await _cluster.OrcAsync(["cluster", "lock", "--off"]);
        Assert.Contains("The lock is off", unlocked.Output, StringComparison.Ordinal);
        Assert.Equal((0, "unlocked: server1, server2\n", ""), await _cluster.OrcAsync(["cluster", "unlock"], "ORC-1-unlock-abc\n"u8.ToArray()));
        Assert.Equal([LockVerb.LockOn, LockVerb.LockOff], _cluster.Requests.OfType<LockClusterRequest>().Select(r => r.Verb));
        Assert.Equal("ORC-1-unlock-abc", Assert.Single(_cluster.Requests.OfType<UnlockClusterRequest>()).UnlockKey);
        Assert.Equal(2, (await _cluster.OrcAsync(["cluster", "lock", "--off", "--rotate"])).ExitCode);
    }

    [Fact]
    public async Task Locked_servers_are_named_where_people_look()
    {
        _cluster.LockedServers.Add("server3");
        Assert.Equal(
            (1, "warning: server3: no answer; run `orc cluster unlock` again when it is back\n"),
            Failure(await _cluster.OrcAsync(["cluster", "unlock"], "x"u8.ToArray())));
        Assert.StartsWith(
            "warning: server3: no answer; this change applies to it",
            (await _cluster.OrcAsync(["cluster", "lock"])).Error, StringComparison.Ordinal);
        var (exitCode, output, error) = await _cluster.OrcAsync(["node", "ls", "-o", "json"]);
        Assert.Equal((0, "[]\n"), (exitCode, output));
        Assert.Equal(
            "warning: server3 locked, so secrets cannot be read there; run 'orc cluster unlock' and type the unlock "
            + "key\n", error);
    }

    private static (int, string) Failure((int ExitCode, string Output, string Error) result) => (result.ExitCode, result.Error);
}
