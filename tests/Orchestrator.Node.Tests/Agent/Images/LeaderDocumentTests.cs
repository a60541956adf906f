using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Images;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Agent.Images;

public sealed class LeaderDocumentTests
{
    [Theory]
    [InlineData("manifest", 0)]
    [InlineData("another manifest", 1)]
    [InlineData("", 1)]
    public async Task A_manifest_is_downloaded_only_if_the_leader_lacks_it(string ofLeader, int expected)
    {
        var leader = new TestLeader { Document = ByteString.CopyFromUtf8(ofLeader) };
        var blobs = new PeerBlobs(leader, TimeProvider.System, NullLogger.Instance, () => null);
        var (digest, received, downloads) = (Digest.Of("manifest"u8), new MemoryStream(), 0);

        await blobs.GetAsync(
            digest, new Descriptor { Digest = digest, Size = -1 }, received, new Progress<long>(), DownloadAsync,
            TestContext.Current.CancellationToken);

        Assert.Equal(("manifest", expected), (Encoding.UTF8.GetString(received.ToArray()), downloads));

        Task DownloadAsync(Descriptor blob, Stream destination, IProgress<long> progress, CancellationToken stop)
        {
            downloads++;
            return destination.WriteAsync("manifest"u8.ToArray(), stop).AsTask();
        }
    }
}
