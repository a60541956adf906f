using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class ContentBackupTests : IDisposable
{
    private const string Password = "correct horse";

    private readonly SavedPair _pair = new SavedPair();
    private readonly Model.FakeCluster _cluster = new Model.FakeCluster();
    private readonly List<string> _read = [], _failingNodes = [];

    public ContentBackupTests()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "01234567", FormatLevel = FormatLevel.Newest } });
        _cluster.AddNode("a");
        _cluster.AddNode("b");
    }

    private string[] Blobs => [.. _pair.Place.Files.Where(
        name => name.StartsWith(ContentNames.Start, StringComparison.Ordinal) && !name.Contains(".unused-"))];

    public void Dispose() => _pair.Dispose();

    [Fact]
    public async Task A_blob_is_stored_once_and_stays_while_a_kept_backup_needs_it()
    {
        Push('1');
        Push('2');
        await SaveAsync(1);
        var removal = new RemoveManifest { Repository = "app", Digest = DigestOf('1') };
        _cluster.Do(new Operation { RemoveManifest = removal });

        await SaveAsync(2);
        Assert.Equal((3, 3), (_read.Count, Blobs.Length));

        await SaveAsync(3);
        Assert.Equal((3, 2), (_read.Count, Blobs.Length));
        Assert.DoesNotContain(_pair.Place.Files, name => name.Contains(".unused-"));
    }

    [Fact]
    public async Task Another_node_takes_the_place_of_a_failing_one_and_a_lack_is_named()
    {
        Push('1');
        _failingNodes.AddRange(["a", "b"]);
        Assert.Equal($"it lacks the image app@{DigestOf('1')}: b fails", await SaveAsync(1));
        Assert.Empty(Blobs);

        _failingNodes.Remove("b");

        Assert.Null(await SaveAsync(2));
        Assert.Equal(2, Blobs.Length);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task The_next_backup_completes_one_whose_place_has_failed(int call)
    {
        Push('1');
        _pair.Place.FailingCall = call;
        await Assert.ThrowsAsync<IOException>(() => SaveAsync(1));

        Assert.Null(await SaveAsync(2));

        Assert.Equal((2, 2), (_read.Count, Blobs.Length));
    }

    private static string DigestOf(char digit) => $"sha256:{new string(digit, 64)}";

    // All images have the same layer.
    private void Push(char digit)
    {
        var manifest = new RegistryManifest
        {
            Repository = "app", Digest = DigestOf(digit), Size = 1, MediaType = "image",
            References = { new RegistryContent { Digest = DigestOf('f'), Size = 1 } },
        };
        foreach (var node in _cluster.State.Nodes.Keys.Order())
            _cluster.Do(new Operation { PutManifest = new PutManifest { Manifest = manifest, NodeId = node } });
    }

    // Two backups of the cluster are kept.
    private async Task<string?> SaveAsync(int day)
    {
        var content =
            new ContentBackup(_cluster.State, _pair.Place, Password, (node, blob, _) => ReadAsync(node, blob));
        var lack = await content.StoreAsync(ServerGroup.Deadline);
        string PathOf(int made) => _pair.Place.PathOf(BackupNames.OfCluster.Of("01234567", SavedPair.Day(made)));
        await File.WriteAllTextAsync(PathOf(day), "", ServerGroup.Deadline);
        File.Delete(PathOf(day - 2));
        await content.PruneAsync(isSaved: true, SavedPair.Day(day), ServerGroup.Deadline);
        return lack;
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(Node node, RegistryContent blob)
    {
        yield return new byte[1];
        await Task.Yield();
        if (_failingNodes.Contains(node.Id))
            throw Refusals.Precondition($"{node.Id} fails");
        _read.Add(blob.Digest);
    }
}
