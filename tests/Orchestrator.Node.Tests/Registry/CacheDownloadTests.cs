using Orchestrator.Oci.Sharing;
using Orchestrator.Registry;
using Orchestrator.Registry.Caching;
using Xunit;

namespace Orchestrator.Tests.Registry;

public sealed class CacheDownloadTests : IDisposable
{
    private const int Size = 1000;

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(true, Size)]
    [InlineData(false, Size - 1)]
    public async Task A_client_gets_the_last_byte_only_if_the_digest_is_right(bool isRight, int expected)
    {
        File.WriteAllBytes(_file, new byte[Size]);
        using var download = new CacheDownload(Size);
        download.Begin(_file);
        download.Report(Size, ArrivalState.Arriving);
        var client = new MemoryStream();
        var whole = new ByteRange(0, Size, IsPart: false);
        var sending = download.SendAsync(client, whole, TestContext.Current.CancellationToken);
        await Wait.UntilAsync(() => client.Length > 0);

        if (isRight)
            download.Report(Size, ArrivalState.Complete);
        else
            download.Fail(new IOException("the digest is wrong"));

        Assert.Equal((isRight, expected), (await sending, client.Length));
    }
}
