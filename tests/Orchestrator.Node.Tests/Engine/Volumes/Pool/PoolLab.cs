using System.Security.Cryptography;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Tests.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes.Pool;

/// <summary>Steps with the volumes in a real pool.</summary>
internal static class PoolLab
{
    public const int Mebibyte = 1 << 20;
    public const long PoolBytes = 400 * Mebibyte;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static void SkipWithoutBtrfs() => Assert.SkipUnless(
        Environment.IsPrivilegedProcess && PoolTool.Find("mkfs.btrfs") is not null
        && new VolumePool(Path.Combine(Path.GetTempPath(), $"orc-{Guid.NewGuid():N}")).FindObstacle() is null,
        "needs root and btrfs");

    public static Task<EngineLab> OpenAsync()
    {
        SkipWithoutBtrfs();
        return EngineLab.OpenAsync(PoolBytes);
    }

    public static void CreatePooled(this VolumeStore volumes, string name)
    {
        volumes.Ensure(name, new VolumeMount(name, "/data"), null, "/data");
        volumes.Use(name, "first", inPool: true);
        volumes.Leave("first");
        Assert.True(volumes.IsPooled(name), volumes.ObstacleOf(name));
    }

    public static string FileOf(this VolumeStore volumes, string name, string file) =>
        Path.Combine(volumes.PathOf(name), file);

    public static void WriteRandom(this VolumeStore volumes, string name, string file, int mebibytes)
    {
        var block = RandomNumberGenerator.GetBytes(Mebibyte);
        using var output = File.Create(volumes.FileOf(name, file));
        for (var written = 0; written < mebibytes; written++)
            output.Write(block);
        output.Flush(flushToDisk: true);
    }

    public static string Snap(this VolumeStore volumes, string name, string kind = "")
    {
        var snapshot = volumes.Snapshots.NewName([name], kind);
        volumes.Snapshots.Take(name, volumes.PathOf(name), snapshot);
        return snapshot;
    }

    public static string[] History(this VolumeStore volumes, string name) =>
        [.. volumes.Snapshots.List(name).Select(snapshot => snapshot.Name)];

    /// <summary>Makes a snapshot, and returns its stream in the pieces in which a standby gets it.</summary>
    public static async Task<(string Snapshot, Queue<byte[]> Pieces)> SendAsync(
        this VolumeStore volumes, string name, string? parent, SendFormat format = SendFormat.Plain)
    {
        var (snapshot, pieces) = (volumes.Snap(name), new Queue<byte[]>());
        await volumes.Snapshots.SendAsync(name, snapshot, parent, format, async stream =>
        {
            var buffer = new byte[Mebibyte / 4];
            while (await stream.ReadAtLeastAsync(buffer, buffer.Length, false, Stop) is > 0 and var count)
                pieces.Enqueue(buffer[..count]);
        }, Stop);
        return (snapshot, pieces);
    }

    /// <summary>Takes the pieces from the queue, so that a second reader gets the rest, as from a connection.</summary>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(Queue<byte[]> pieces, Action? between = null)
    {
        while (pieces.TryDequeue(out var piece))
        {
            await Task.Yield();
            yield return piece;
            between?.Invoke();
        }
    }

    public static async Task<string> CopyToAsync(
        this VolumeStore owner, VolumeStore standby, string name, string? parent, SendFormat format = SendFormat.Plain)
    {
        var (snapshot, pieces) = await owner.SendAsync(name, parent, format);
        await standby.Snapshots.ReceiveAsync(name, snapshot, ReadAsync(pieces), Stop);
        return snapshot;
    }

    public static void RecordCopy(this VolumeStore standby, string name, string snapshot) =>
        standby.Copies.Commit(new Dictionary<string, GoodCopy> { [name] = new GoodCopy(7, snapshot, 1) });
}
