using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Control.Images;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Backups;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Access;

[AfterGate]
public sealed class RestoredAccessTests
{
    [Fact]
    public async Task Each_way_in_rests_after_a_restore_until_the_owner_confirms_it()
    {
        await using var lost = await TeamCluster.StartAsync();
        var (kept, leaked) = (await lost.CreateTokenAsync("viewer"), await lost.CreateTokenAsync("viewer", "leaked"));
        var (session, login) = await LoginTests.EnrolAsync(lost);
        var bob = await TeamCluster.SignContextAsync(lost.Owner, "bob");
        var password = (await lost.Owner.AskAsync("Api/AddRegistryUser", "'name':'pusher'"))["password"];
        await using var cluster = await RestoreAsync(lost, await BackUpAsync(lost));
        JsonCaller[] callers = [cluster.With(kept), new JsonCaller(cluster.Group.Channel(bob))];
        var pusher = new RegistryIdentity { Name = "pusher", Password = $"{password}" };

        foreach (var caller in callers)
            Assert.Contains("orc token adopt", await RefusedAsync(caller));
        Assert.Contains("adopt user:alice", await cluster.Stranger.RefusedAsync("Auth/LogIn", login));
        Assert.Equal(RegistryRight.None, RegistryAccess.RightOf(cluster.State, pusher, 0));
        await cluster.Owner.AskAsync("Accounts/AdoptAccess", "'names':['ci','bob','alice','pusher']");

        foreach (var caller in callers)
            await caller.AskAsync("Api/ListStacks");
        await cluster.Stranger.AskAsync("Auth/LogIn", login);
        Assert.Equal(RegistryRight.Pull, RegistryAccess.RightOf(cluster.State, pusher, 0));
        await RefusedAsync(cluster.With(leaked));
        await RefusedAsync(cluster.With(session));
    }

    [Fact]
    public async Task A_restore_refuses_join_tokens_former_admin_files_and_contexts_that_the_backup_lacks()
    {
        await using var lost = await TeamCluster.StartAsync();
        var issued = (await lost.Owner.AskAsync("ClusterAccess/CreateJoinToken", "'joins':2"))["token"];
        string[] joinTokens = [$"{issued}", lost.State.Cluster!.AgentToken, lost.State.Cluster.ServerToken];
        var adminFile = lost.Group.Authority.Issue(Role.Admin, "admin", DateTimeOffset.UtcNow.AddHours(-1));
        var backup = await BackUpAsync(lost);
        var later = await TeamCluster.SignContextAsync(lost.Owner, "later");

        await using var cluster = await RestoreAsync(lost, backup);

        var state = cluster.State;
        Assert.All(joinTokens, token => Assert.Null(TokenCheck.RoleOf(token, state.Cluster!, state.Access, 0)));
        Assert.Contains("older than the restore", await RefusedAsync(new JsonCaller(cluster.Group.Channel(adminFile))));
        await cluster.Owner.AskAsync("Accounts/AdoptAccess", "'all':true");
        Assert.Contains("newer than the backup", await RefusedAsync(new JsonCaller(cluster.Group.Channel(later))));
        await (await cluster.SignAsync(cluster.Owner, "later")).Caller.AskAsync("Api/ListStacks");
    }

    private static Task<string> RefusedAsync(JsonCaller caller) =>
        caller.RefusedAsync("Api/ListStacks", "", StatusCode.Unauthenticated);

    private static Task<string> BackUpAsync(TeamCluster cluster) => RestoreTests.BackUpAsync(
        cluster.Group, new Orchestrator.Model.Api.ApiClient(cluster.Group.Channel(Role.Admin)));

    private static async Task<TeamCluster> RestoreAsync(TeamCluster lost, string backup)
    {
        await lost.Group.StopAsync(lost.Group.Servers[0]);
        var group = new ServerGroup();
        await group.AddAsync(group.Options() with { Restore = new RestoreOptions(backup, RestoreTests.Password) });
        return new TeamCluster(group, await FakeRegistry.StartAsync());
    }
}
