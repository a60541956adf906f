using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Backups;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Trust;

public sealed class HeldKeyTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-key-");

    private string File => Path.Combine(_directory.FullName, "data.key");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void The_file_is_there_only_while_the_cluster_is_not_locked()
    {
        var held = new HeldKey(File);
        var key = held.Make();
        Assert.Equal(key.Id, new HeldKey(File).Current?.Id);

        held.Follow(Cluster(key, isLocked: true));
        Assert.False(System.IO.File.Exists(File));
        Assert.Equal(key.Id, held.Current?.Id);
        Assert.Null(new HeldKey(File).Current);

        held.Follow(Cluster(key, isLocked: false));
        Assert.Equal(key.Id, new HeldKey(File).Current?.Id);
    }

    [Fact]
    public async Task While_the_lock_is_taken_off_the_file_is_there_whatever_else_looks()
    {
        var held = new HeldKey(File);
        var key = held.Make();
        held.Follow(Cluster(key, isLocked: true));
        await held.WhileOnDiskAsync(() =>
        {
            held.Follow(Cluster(key, isLocked: true));
            Assert.Equal(key.Id, new HeldKey(File).Current?.Id);
            return Task.CompletedTask;
        });
    }

    [Fact]
    public void Another_clusters_key_is_neither_used_nor_removed()
    {
        var held = new HeldKey(File);
        held.Make();
        held.Follow(Cluster(DataKey.Create(), isLocked: true));
        Assert.True(System.IO.File.Exists(File));
        Assert.Contains("orc cluster unlock", Refusal(held, isLocked: true), StringComparison.Ordinal);
        Assert.Contains(File, Refusal(held, isLocked: false), StringComparison.Ordinal);
    }

    [Fact]
    public void A_key_that_cannot_be_written_is_not_used()
    {
        var held = new HeldKey(Path.Combine(File, "no-directory", "data.key"));

        Assert.ThrowsAny<IOException>(() => held.Make());
        Assert.Null(held.Current);
        Assert.ThrowsAny<IOException>(() => held.Restore(DataKey.Create()));
        Assert.Null(held.Current);
    }

    [Fact]
    public void A_damaged_file_is_named()
    {
        System.IO.File.WriteAllText(File, "short");
        Assert.Contains(File, Assert.Throws<InvalidDataException>(() => new HeldKey(File)).Message, StringComparison.Ordinal);
    }

    private static string Refusal(HeldKey held, bool isLocked) => Assert.Throws<RpcException>(() => held.For(Cluster(DataKey.Create(), isLocked))).Status.Detail;

    private static Cluster Cluster(DataKey key, bool isLocked) =>
        new() { Id = "c", DataKeyId = key.Id, LockedKey = isLocked ? ByteString.CopyFromUtf8("x") : ByteString.Empty };
}
