using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Backups;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Secrets;

[AfterGate]
public sealed class KeyRotationTests
{
    private const string Rotate = "Api/RotateDataKey";

    [Fact]
    public async Task The_old_key_opens_nothing_afterwards_and_no_service_changes()
    {
        await using var cluster = await TeamCluster.StartAsync(3);
        var project = cluster.Shop("configs: [c]", "configs: {c: {content: kept}}");
        await cluster.Owner.AskAsync("Api/ApplyCompose", project);
        for (var i = 0; i < 6; i++)
            await cluster.Owner.AskAsync("Api/CreateSecret", $"'name':'s{i}','content':'{new string('A', 600_000)}'");
        var (_, login) = await LoginTests.EnrolAsync(cluster);
        var (old, spec) = (new DataKey(KeyFiles(cluster)[0]), cluster.State.Stacks["shop"].Spec);

        var answer = await cluster.Owner.AskAsync(Rotate);

        Assert.Equal(9, (int)answer["secrets"]!);
        Assert.All(DataKeyChanges.SealedIn(cluster.State), secret => Assert.Null(old.Open(secret)));
        Assert.Equal([32, 32, 32], KeyFiles(cluster).Select(key => key.Length));
        await cluster.Group.StopAsync(await cluster.Group.LeaderAsync());
        await cluster.Group.LeaderAsync();
        await cluster.Stranger.AskAsync("Auth/LogIn", login);
        await cluster.Owner.AskAsync("Api/ApplyCompose", project);
        Assert.Single(cluster.State.Histories["shop"].Applies);
        Assert.Equal(spec, cluster.State.Stacks["shop"].Spec);
        Assert.Contains("all servers", await cluster.Owner.RefusedAsync(Rotate, null, StatusCode.FailedPrecondition));
        Assert.Equal("kept", await ReadAsync(cluster, "shop/c"));
    }

    [Fact]
    public async Task A_locked_cluster_keeps_its_unlock_key_and_writes_no_key()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/CreateSecret", "'kind':1,'name':'c','content':'a2VwdA=='");
        var unlock = $"'unlockKey':'{(await cluster.Owner.AskAsync("Api/LockCluster"))["unlockKey"]}'";
        await cluster.Owner.RefusedAsync(Rotate, null, StatusCode.InvalidArgument);

        await cluster.Owner.AskAsync(Rotate, unlock);

        Assert.Empty(KeyFiles(cluster));
        await RestartAsync(cluster);
        await cluster.Owner.AskAsync("Api/UnlockCluster", unlock);
        Assert.Equal("kept", await ReadAsync(cluster, "c"));
    }

    [Fact]
    public async Task A_rotation_that_a_restart_has_cut_off_loses_nothing_and_the_next_one_completes_it()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/CreateSecret", "'kind':1,'name':'c','content':'a2VwdA=='");
        var (old, next) = (new DataKey(KeyFiles(cluster)[0]), DataKey.Create());
        await new Orchestrator.Model.Membership.MembershipClient(cluster.Group.Channel(Role.Server)).PutDataKeyAsync(
            new() { DataKey = ByteString.CopyFrom(old.With(next).ToBytes()) }, cancellationToken: ServerGroup.Deadline);
        var change = new SwitchDataKey { FromId = old.Id, ToId = next.Id, Lock = new() };
        Assert.NotNull(await ProposeAsync(cluster, new() { SwitchDataKey = new(change) { Retired = { old.Id } } }));
        Assert.Null(await ProposeAsync(cluster, new() { SwitchDataKey = change }));

        await RestartAsync(cluster);

        Assert.Equal("kept", await ReadAsync(cluster, "c"));
        await cluster.Owner.AskAsync(Rotate);
        Assert.Equal(("kept", 32), (await ReadAsync(cluster, "c"), KeyFiles(cluster)[0].Length));
        var late = old.Seal(SecretKind.Secret, "", "late", "x"u8, template: false);
        Assert.NotNull(await ProposeAsync(cluster, new() { PutSecret = new() { Secret = late } }));
    }

    [Fact]
    public void A_large_archive_keeps_the_key_with_which_nodes_have_stored_it()
    {
        var (old, next) = (DataKey.Create(), DataKey.Create());
        var files = old.SealFiles("shop", new() { Path = "/a", Version = "v1" }, new());

        files.MergeFrom(next.With(old).Reseal(files));

        Assert.Equal(old.KeyOfFiles("v1"), next.OpenFiles(files)!.BlobKey);
    }

    private static async Task<Refusal?> ProposeAsync(TeamCluster cluster, Operation operation) =>
        (await cluster.Group.Servers[0].Store.ProposeAsync(new() { Operations = { operation } }, ServerGroup.Deadline))
            .Refusal;

    private static async Task RestartAsync(TeamCluster cluster)
    {
        await cluster.Group.StopAsync(cluster.Group.Servers[0]);
        await cluster.Group.AddAsync(new() { DataDirectory = $"{cluster.Group.Root}/0" });
        await cluster.Group.LeaderAsync();
    }

    private static async Task<string> ReadAsync(TeamCluster cluster, string name)
    {
        var found = await cluster.Owner.AskAsync("Api/ListSecrets", $"'kind':1,'name':'{name}'");
        return ByteString.FromBase64($"{found["secrets"]![0]!["content"]}").ToStringUtf8();
    }

    internal static List<byte[]> KeyFiles(TeamCluster cluster) =>
        [.. Directory.GetFiles(cluster.Group.Root, "data.key", SearchOption.AllDirectories).Select(File.ReadAllBytes)];
}
