using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Images;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Oci.Content;
using Xunit;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Tests.Agent.Images;

/// <summary>A node that has an earlier version of a layer fetches only the changed chunks.</summary>
[AfterGate]
public sealed class ChangedBlobTests : IAsyncDisposable
{
    private const int Size = 20_000_000;

    private readonly TemporaryContent _content = new();
    private readonly ChunkLists _chunks;
    private readonly byte[] _old = new byte[Size], _new;
    private readonly Descriptor _blob;
    private TestPeer? _peer;

    public ChangedBlobTests()
    {
        _chunks = new ChunkLists(_content.Store);
        new Random(1).NextBytes(_old);
        _new = [.. _old.AsSpan(0, 8_000_000), .. "a new file"u8, .. _old.AsSpan(8_005_000)];
        _blob = new Descriptor { Digest = Digest.Of(_new), Size = _new.Length };
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_the_changed_chunks_are_sent()
    {
        await KeepAsync(_old);

        Assert.Equal(_new, await FetchAsync(TestPeer.WithChunks));

        Assert.InRange(_peer!.Sent, 1, 1_000_000);
    }

    [Fact]
    public async Task A_node_without_chunks_sends_the_whole_blob()
    {
        await KeepAsync(_old);

        Assert.Equal(_new, await FetchAsync(null));

        Assert.Equal(_new.Length, _peer!.Sent);
    }

    [Fact]
    public async Task Another_blob_is_no_help()
    {
        var other = new byte[Size];
        new Random(2).NextBytes(other);
        await KeepAsync(other);

        Assert.Equal(_new, await FetchAsync(TestPeer.WithChunks));

        Assert.Equal(_new.Length, _peer!.Sent);
    }

    [Fact]
    public async Task A_damaged_list_of_this_machine_is_ignored()
    {
        await KeepAsync(_old);
        var list = Assert.Single(Directory.GetFiles(_chunks.DirectoryPath));
        await File.WriteAllTextAsync(list, "damage", Stop);

        Assert.Equal(_new, await FetchAsync(TestPeer.WithChunks));

        Assert.Equal(_new.Length, _peer!.Sent);
    }

    [Fact]
    public async Task Damaged_chunks_of_this_machine_are_fetched()
    {
        var path = await KeepAsync(_old);
        using (var file = File.OpenHandle(path, access: FileAccess.Write))
            RandomAccess.Write(file, "damage"u8, 15_000_000);

        Assert.Equal(_new, await FetchAsync(TestPeer.WithChunks));

        Assert.InRange(_peer!.Sent, 1, 10_000_000);
    }

    [Fact]
    public async Task A_wrong_list_costs_only_a_copy_of_the_whole_blob()
    {
        await KeepAsync(_old);

        Assert.Equal(_new, await FetchAsync(content =>
        {
            // The list has the right size, but names the old content.
            var listed = _old.AsSpan(0, _new.Length).ToArray();
            return TestPeer.WithChunks(content, listed);
        }));

        Assert.InRange(_peer!.Sent, _new.Length, 2 * _new.Length);
    }

    [Fact]
    public async Task A_copy_goes_on_when_its_ticket_expires()
    {
        await KeepAsync([.. _new.AsSpan(0, 6_000_000)]);

        Assert.Equal(_new, await FetchAsync(content => TestPeer.WithShortTickets(content, requests: 2)));

        Assert.InRange(_peer!.Sent, 13_000_000, 15_000_000);
    }

    [Fact]
    public async Task A_node_that_refuses_an_old_ticket_has_not_failed()
    {
        // The first node fails during the copy. The second one refuses its first ticket, as if the ticket had expired
        // meanwhile.
        await using var broken = await TestPeer.StartAsync(
            _new, c => TestPeer.Faulty(c, 5_000_000, (context, _) => Task.Run(context.Abort)));
        _peer = await TestPeer.StartAsync(_new, c => TestPeer.Refusing(c, "ticket1"));
        var leader = new TestLeader(broken.Describe("broken"), _peer.Describe("other"));
        var peers = new PeerBlobs(leader, TimeProvider.System, NullLogger.Instance, () => null);
        using var file = new MemoryStream();

        await peers.FetchAsync(_blob, file, new Progress<long>(), Stop);

        Assert.Equal(_new, file.ToArray());
    }

    [Fact]
    public async Task A_full_disk_ends_the_copy()
    {
        await KeepAsync(_old);
        _peer = await TestPeer.StartAsync(_old, TestPeer.WithChunks);
        var leader = new TestLeader(_peer.Describe("other"));
        var peers = new PeerBlobs(leader, TimeProvider.System, NullLogger.Instance, () => _chunks);
        var blob = new Descriptor { Digest = Digest.Of(_old), Size = Size };
        await using var file = new FileStream(
            "/dev/full", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, 0);
        await using var arriving = new ArrivingBlobStream(file);

        await Assert.ThrowsAnyAsync<IOException>(() => peers.FetchAsync(blob, arriving, new Progress<long>(), Stop)
            .WaitAsync(TimeSpan.FromSeconds(30), Stop));
    }

    public async ValueTask DisposeAsync()
    {
        if (_peer is { } peer)
            await peer.DisposeAsync();
        _chunks.Dispose();
        _content.Dispose();
    }

    private async Task<string> KeepAsync(byte[] blob)
    {
        var digest = Digest.Of(blob);
        _content.Store.Add(new FetchedManifest(digest, "", blob));
        _chunks.MakeSoon([digest]);
        await _chunks.AwaitAsync();
        return _content.Store.PathOf(digest);
    }

    private async Task<byte[]> FetchAsync(Func<byte[], TestPeer>? make)
    {
        _peer = await TestPeer.StartAsync(_new, make);
        var leader = new TestLeader(_peer.Describe("other"));
        var peers = new PeerBlobs(leader, TimeProvider.System, NullLogger.Instance, () => _chunks);
        var path = _content.Store.NewTemporary();
        await using (var file = new FileStream(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Read, 0))
        await using (var arriving = new ArrivingBlobStream(file))
            await peers.FetchAsync(_blob, arriving, new Progress<long>(), Stop);
        return await File.ReadAllBytesAsync(path, Stop);
    }
}
