using Orchestrator.Oci;
using Orchestrator.Oci.Sharing;
using Orchestrator.Registry;
using Orchestrator.Registry.Sharing;
using Xunit;

namespace Orchestrator.Tests.Registry;

public sealed class ArrivingBlobTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-arriving-");

    [Fact]
    public async Task A_reader_waits_for_a_later_part_while_the_blob_grows()
    {
        var stop = TestContext.Current.CancellationToken;
        byte[] content = [1, 2, 3];
        var path = Path.Combine(_directory.FullName, Digest.Of(content).Hex);
        await File.WriteAllBytesAsync(path, content, stop);
        using var progress = File.OpenHandle(
            path + ArrivalProgress.Extension, FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite);
        ArrivalProgress.Write(progress, 1, ArrivalState.Arriving);
        using var blob = ArrivingBlob.Open(_directory.FullName, Digest.Of(content));
        var (time, received) = (new ManualTime(), new MemoryStream());

        var copy = blob!.CopyToAsync(received, new ByteRange(2, 1, IsPart: true), time, stop);
        foreach (var (available, state) in new[] { (2, ArrivalState.Arriving), (3, ArrivalState.Complete) })
        {
            await time.NextTimerAsync(stop);
            ArrivalProgress.Write(progress, available, state);
            time.Advance(TimeSpan.FromSeconds(40));
        }

        Assert.True(await copy);
        Assert.Equal(content[2..], received.ToArray());
    }

    public void Dispose() => _directory.Delete(recursive: true);
}
