using Xunit;

namespace Orchestrator.Tests.Control.Store;

[AfterGate]
public sealed class StalledDiskTests
{
    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task Two_servers_go_on_while_the_disk_of_their_leader_hangs()
    {
        var stop = TestContext.Current.CancellationToken;
        using var disk = StallingDisk.Mount();
        await using var cluster = new StoreCluster();
        var first = await cluster.AddServerAsync(bootstrap: true, directory: disk.Path);
        for (var i = 0; i < 2; i++)
            await first.Store.AddMemberAsync((await cluster.AddServerAsync(bootstrap: false)).Address, stop);
        await cluster.AgreeAsync(members: 3);
        Task uncertain = Task.CompletedTask;

        await disk.StallDuringAsync(async () =>
        {
            uncertain = Task.Run(() => first.Store.ProposeAsync(StoreCluster.PutStack("uncertain"), stop));
            await Wait.UntilAsync(() => cluster.Servers.Any(server => server != first && server.Store.IsLeader));
            await Wait.UntilAsync(() => !first.Store.IsLeader);
            await cluster.ProposeAsync(StoreCluster.PutStack("later", "later"));
        });

        await uncertain.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing
            | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await cluster.AgreeAsync(members: 3);
        Assert.Contains("later", first.Store.State.Stacks.Keys);
    }
}
