using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Control;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Store.RaftLog;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

/// <summary>
/// Files of a server are damaged between two starts. Then the server either has everything that it acknowledged, or
/// names the file and does not use the data.
/// </summary>
[AfterGate]
public sealed class DamagedDataTests
{
    private const int Stacks = 50;

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task Every_damage_to_a_file_is_found_or_harmless()
    {
        await using var cluster = await StoreCluster.StartAsync(1, o => MembershipTests.With(o, snapshotEntries: 20));
        var directory = cluster.Servers[0].Directory;
        await WriteAsync(cluster, Stacks);
        await Wait.UntilAsync(() => Directory.GetFiles(Path.Combine(directory, "snapshots"), "*.snapshot").Length == 1);
        await WriteAsync(cluster, 5);
        await cluster.Servers[0].StopAsync();
        var whole = Check(directory);

        foreach (var file in new[] { "wal/checkpoint", "wal/state", "members", "witness", Newest(directory, "wal/metadata"), Newest(directory, "wal/data") })
        {
            var path = Path.Combine(directory, file);
            var (bytes, witness) = (await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken),
                await File.ReadAllBytesAsync(Path.Combine(directory, "witness"), TestContext.Current.CancellationToken));
            foreach (var damaged in Damages(bytes))
            {
                Put(path, damaged);
                var found = Record.Exception(() => Assert.Equal(whole, Check(directory)));
                // The witness is only a second check of the other files, which are undamaged here.
                Assert.True(found is null or DamagedDataException, $"{file}: {found}");
                Assert.DoesNotContain("Parameter", found?.Message ?? "", StringComparison.Ordinal);
                Assert.True(damaged?.Length == bytes.Length || file == "witness" || found is DamagedDataException, $"{file} of {damaged?.Length} bytes was taken for whole");
                File.WriteAllBytes(path, bytes);
                File.WriteAllBytes(Path.Combine(directory, "witness"), witness);
            }
        }
        await cluster.Servers[0].StartAsync();
        Assert.Equal(Stacks, (await cluster.LeaderAsync()).Store.State.Stacks.Count);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_lone_server_does_not_begin_anew_with_an_emptied_checkpoint()
    {
        await using var cluster = await StoreCluster.StartAsync(1);
        await WriteAsync(cluster, 3);
        await cluster.Servers[0].StopAsync();
        var checkpoint = Path.Combine(cluster.Servers[0].Directory, "wal", "checkpoint");
        await File.WriteAllBytesAsync(checkpoint, [], TestContext.Current.CancellationToken);
        var error = await Assert.ThrowsAsync<InvalidDataException>(cluster.Servers[0].StartAsync);
        Assert.Contains($"{checkpoint} is damaged", error.Message, StringComparison.Ordinal);
        Assert.Contains("from a backup", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_emptied_checkpoint_is_harmless_if_the_snapshot_has_every_entry()
    {
        await using var cluster = await StoreCluster.StartAsync(1, o => MembershipTests.With(o, snapshotEntries: 1));
        var server = cluster.Servers[0];
        await Wait.UntilAsync(async () =>
        {
            await WriteAsync(cluster, 1);
            await server.StopAsync();
            if (IsAllInSnapshot(server.Directory))
                return true;
            await server.StartAsync();
            return false;
        });
        File.WriteAllBytes(Path.Combine(server.Directory, "wal", "checkpoint"), []);

        await server.StartAsync();
        await cluster.ProposeAsync(StoreCluster.PutStack("later"));

        Assert.Equal(["later", "s0"], server.Store.State.Stacks.Keys);
    }

    [Fact]
    public async Task A_server_of_a_cluster_does_not_start_without_its_identity_or_its_store()
    {
        await using var group = new ServerGroup();
        var options = group.Options();
        await group.StopAsync(await group.AddAsync(options));
        var server = Path.Combine(options.DataDirectory, "server");
        File.Move(Path.Combine(server, "identity.pem"), Path.Combine(server, "away.pem"));
        Assert.Contains("identity.pem is missing", await RefusalAsync(group, options), StringComparison.Ordinal);
        File.Move(Path.Combine(server, "away.pem"), Path.Combine(server, "identity.pem"));
        Directory.Move(Path.Combine(server, "store"), Path.Combine(server, "away"));
        Assert.Contains("members is damaged: it is missing", await RefusalAsync(group, options), StringComparison.Ordinal);
        Directory.Delete(Path.Combine(server, "store"));
        Directory.Move(Path.Combine(server, "away"), Path.Combine(server, "store"));
        await group.AddAsync(options);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_server_of_three_sets_its_damaged_data_aside_and_joins_again()
    {
        StoreCluster? cluster = null;
        using var log = new LinesLog();
        RejoinSteps Rejoin(string address) => new(
            async c => await (await cluster!.LeaderAsync()).Store.RemoveMemberAsync(address, c),
            async c => await (await cluster!.LeaderAsync()).Store.AddMemberAsync(address, c));
        cluster = await StoreCluster.StartAsync(3, o => MembershipTests.With(o, rejoin: Rejoin(o.PublicAddress), loggers: log));
        await using var _ = cluster;
        await WriteAsync(cluster, Stacks);
        await cluster.AgreeAsync(members: 3);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Servers.First(s => s != leader);
        await follower.StopAsync();
        await File.WriteAllBytesAsync(Path.Combine(follower.Directory, "wal", "checkpoint"), [], TestContext.Current.CancellationToken);
        await follower.StartAsync();

        await Wait.UntilAsync(() =>
            follower.Store.State.Stacks.Count == Stacks && !File.Exists(Path.Combine(follower.Directory, "rejoining")));
        await cluster.AgreeAsync(members: 3);
        var aside = Assert.Single(Directory.GetDirectories(follower.Directory, "diverged-*"));
        Assert.True(File.Exists(Path.Combine(aside, "wal", "checkpoint")));
        Assert.Contains(log.Lines, l => l.Contains("wal/checkpoint is damaged", StringComparison.Ordinal));
    }

    private static bool IsAllInSnapshot(string directory)
    {
        using var snapshots = new SnapshotDirectory(Path.Combine(directory, "snapshots"));
        return snapshots.Newest?.Index == DataCheck.LastIndex(directory);
    }

    private static async Task<string> RefusalAsync(ServerGroup group, ServerOptions options) =>
        (await Assert.ThrowsAsync<ServerStartException>(() => group.AddAsync(options))).Message;

    private static IEnumerable<byte[]?> Damages(byte[] bytes)
    {
        yield return null;
        yield return [];
        // Only the last bytes that are in use are damaged, because a snapshot covers the part before them.
        var end = bytes.Length > 64 ? bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1 : bytes.Length;
        yield return bytes[..(end - 5)];
        for (var i = Math.Max(end - 64, 0); i < end; i++)
            for (var bit = 0; bit < 8; bit += 7)
                yield return [.. bytes[..i], (byte)(bytes[i] ^ (1 << bit)), .. bytes[(i + 1)..]];
    }

    private static void Put(string path, byte[]? bytes)
    {
        File.Delete(path);
        if (bytes is not null)
            File.WriteAllBytes(path, bytes);
    }

    private static string Newest(string directory, string pages) =>
        Path.Combine(pages, Path.GetFileName(Directory.GetFiles(Path.Combine(directory, pages)).MaxBy(f => int.Parse(Path.GetFileName(f), CultureInfo.InvariantCulture))!));

    /// <summary>Checks the data as a start does, and returns the last entry.</summary>
    private static long Check(string directory)
    {
        var members = Path.Combine(directory, "members");
        if (!File.Exists(members))
            throw new DamagedDataException(members, "it is missing");
        using var snapshots = new SnapshotDirectory(Path.Combine(directory, "snapshots"));
        using var witness = DataCheck.Run(directory, snapshots.Newest, members, NullLogger.Instance);
        return witness.Record.LastIndex;
    }

    private static async Task WriteAsync(StoreCluster cluster, int stacks)
    {
        for (var i = 0; i < stacks; i++)
            await cluster.ProposeAsync(StoreCluster.PutStack($"s{i}"));
    }
}
