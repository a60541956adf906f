using Microsoft.AspNetCore.Http;
using Orchestrator.Agent.Images;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Xunit;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Tests.Agent.Images;

/// <summary>Copies a blob from several nodes at the same time.</summary>
[AfterGate]
public sealed class PeerCopyTests : IAsyncDisposable
{
    private const int Size = 30_000_000;

    private readonly byte[] _content = new byte[Size];
    private readonly Descriptor _blob;
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-copy-");
    private readonly List<TestPeer> _peers = [];

    public PeerCopyTests()
    {
        new Random(1).NextBytes(_content);
        _blob = new Descriptor { Digest = Digest.Of(_content), Size = Size };
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Several_nodes_send_parts_of_a_blob()
    {
        // Fast nodes could send all parts before a third connection is open.
        for (var i = 0; i < 3; i++)
            await AddAsync(c => TestPeer.Faulty(c, 0, async (context, part) =>
            {
                await Task.Delay(1, context.RequestAborted);
                await context.Response.Body.WriteAsync(part, context.RequestAborted);
            }));

        Assert.Null(await CopyAsync());

        Assert.All(_peers, p => Assert.InRange(p.Sent, 1, Size - 1));
        Assert.Equal(Size, _peers.Sum(p => p.Sent));
    }

    [Fact]
    public async Task The_others_continue_when_nodes_fail_or_stall()
    {
        await AddAsync(c => TestPeer.Faulty(c, 1_000_000, (context, _) => Task.Run(context.Abort)));
        await AddAsync(c => TestPeer.Faulty(
            c, 5_000_000, (context, _) => Task.Delay(Timeout.Infinite, context.RequestAborted)));
        await AddAsync();

        Assert.Null(await CopyAsync());
    }

    [Fact]
    public async Task The_failed_nodes_are_named_when_none_is_left()
    {
        await AddAsync(c => TestPeer.Faulty(c, 1_000_000, (context, _) => Task.Run(context.Abort)));
        await AddAsync(c => TestPeer.Faulty(c, 9_000_000, (context, _) => Task.Run(context.Abort)));

        var failures = await CopyAsync();

        Assert.Equal(["node0", "node1"], failures!.Keys.Order());
    }

    [Fact]
    public async Task Each_node_must_send_the_whole_blob_after_one_sent_a_wrong_part()
    {
        await AddAsync(c => TestPeer.Faulty(c, 2_000_000, async (context, part) =>
        {
            part.Span[0] ^= 1;
            await context.Response.Body.WriteAsync(part, context.RequestAborted);
        }));
        await AddAsync();
        await using var file = Open();
        await using var arriving = new ArrivingBlobStream(file);
        using var copy = new PeerCopy(_blob, arriving, new Progress<long>(), TimeProvider.System);

        Assert.NotNull(await copy.TryTogetherAsync(Peers, null, Stop));
        Assert.False(copy.MayHaveParts);
        Assert.NotNull(await copy.TryContinueAsync(Peers[0], Stop));
        Assert.Null(await copy.TryContinueAsync(Peers[1], Stop));

        Assert.True(await IsCompleteAsync(file));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var peer in _peers)
            await peer.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    private List<BlobPeer> Peers => [.. _peers.Select((p, i) => p.Describe($"node{i}"))];

    private async Task AddAsync(Func<byte[], TestPeer>? make = null) =>
        _peers.Add(await TestPeer.StartAsync(_content, make));

    private async Task<IReadOnlyDictionary<string, string>?> CopyAsync()
    {
        await using var file = Open();
        await using var arriving = new ArrivingBlobStream(file);
        using var copy = new PeerCopy(_blob, arriving, new Progress<long>(), TimeProvider.System);
        var failures = await copy.TryTogetherAsync(Peers, null, Stop);
        Assert.Equal(failures is null, await IsCompleteAsync(file));
        return failures;
    }

    private FileStream Open() => new(
        Path.Combine(_directory.FullName, "blob"), FileMode.Create, FileAccess.ReadWrite, FileShare.Read, 0);

    private async Task<bool> IsCompleteAsync(FileStream file)
    {
        file.Position = 0;
        var written = new byte[file.Length];
        await file.ReadExactlyAsync(written, Stop);
        return written.AsSpan().SequenceEqual(_content);
    }
}
