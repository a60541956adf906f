using Orchestrator.Control.Backups;
using Orchestrator.Control.S3;
using Orchestrator.Tests.Control.Backups;
using Xunit;

namespace Orchestrator.Tests.Control.S3;

public sealed class S3UploadTests
{
    [Fact, Slow(Part.Peers)]
    public async Task A_large_file_is_uploaded_in_parts_and_a_failed_one_leaves_nothing()
    {
        await using var s3 = await S3TestServer.StartAsync();
        var server = new S3Server(s3.Url, "", S3TestServer.AccessKey, S3TestServer.SecretKey);
        using var place = new S3Place("s3://backups/a b", server);
        var pieces = Enumerable.Range(0, 5).Select(i => VolumeBackupFileTests.Noise((9 << 20) + i)).ToArray();
        const string Name = "volume-shop_data@worker-1.backup";

        await Assert.ThrowsAsync<TimeoutException>(
            () => place.PutAsync(Name, VolumeBackupFileTests.FailAfter(pieces), () => 0, ServerGroup.Deadline));
        using var bucket = s3.OpenBucket();
        var open = await bucket.SendOnceAsync(all => all.ListMultipartUploadsAsync(bucket.Name, ServerGroup.Deadline));
        Assert.Empty(open.MultipartUploads ?? []);
        Assert.Empty(await place.ListAsync("", ServerGroup.Deadline));

        var content = pieces.Select(p => (ReadOnlyMemory<byte>)p).ToAsyncEnumerable();
        Assert.Equal(pieces.Sum(p => p.Length), await place.PutAsync(Name, content, () => 0, ServerGroup.Deadline));
        Assert.Equal([Name], await place.ListAsync("volume-shop_data@", ServerGroup.Deadline));
        await using var read = (S3Download)await place.ReadAsync(Name, ServerGroup.Deadline);
        foreach (var piece in pieces)
        {
            read.Disconnect();
            var found = new byte[piece.Length];
            read.ReadExactly(found);
            Assert.True(found.AsSpan().SequenceEqual(piece));
        }
        Assert.Equal(-1, read.ReadByte());

        await place.PutAsync("empty", default, ServerGroup.Deadline);
        await using var empty = await place.ReadAsync("empty", ServerGroup.Deadline);
        Assert.Equal(-1, empty.ReadByte());
    }
}
