using Orchestrator.Engine.Images;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Sharing;
using Xunit;

namespace Orchestrator.Tests.Engine.Images;

public sealed class ArrivingFilesTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-arriving-");
    private readonly ContentStore _store;

    public ArrivingFilesTests()
    {
        _store = new ContentStore(_directory.FullName);
        ArrivingFiles.Prepare(_store);
    }

    [Fact]
    public async Task Others_read_a_blob_while_the_store_receives_it()
    {
        byte[] content = [1, 2, 3, 4];
        var blob = new Descriptor { Digest = Digest.Of(content), Size = content.Length };
        var path = Path.Combine(ArrivingFiles.DirectoryOf(_store), blob.Digest.Hex);

        await _store.AddAsync(blob, ReceiveAsync, new Progress<long>(), TestContext.Current.CancellationToken);

        Assert.Empty(Directory.GetFiles(ArrivingFiles.DirectoryOf(_store)));

        async Task ReceiveAsync(Descriptor _, Stream file, IProgress<long> progress, CancellationToken cancellation)
        {
            using var files = new ArrivingFiles(_store, blob, ((FileStream)file).Name);
            await file.WriteAsync(content.AsMemory(0, 3), cancellation);
            files.Report(3, ArrivalState.Arriving);

            using var state = File.OpenHandle(path + ArrivalProgress.Extension, share: FileShare.ReadWrite);
            using var reader = File.OpenHandle(path, share: FileShare.ReadWrite);
            var read = new byte[3];

            Assert.Equal(content.Length, ArrivalProgress.ReadSize(state));
            Assert.Equal((3, ArrivalState.Arriving), ArrivalProgress.Read(state));
            Assert.Equal(3, RandomAccess.Read(reader, read, 0));
            Assert.Equal(content[..3], read);
        }
    }

    public void Dispose()
    {
        _store.Dispose();
        _directory.Delete(recursive: true);
    }
}
