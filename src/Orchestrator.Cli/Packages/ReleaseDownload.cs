using System.Net;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Outside;

namespace Orchestrator.Cli.Packages;

/// <summary>Reads files below the address of the releases, within limits on size and time.</summary>
internal sealed record ReleaseDownload(Uri Address)
{
    /// <summary>The time after which a server that sends nothing is given up.</summary>
    public TimeSpan Silence { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The time for a whole file.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromMinutes(30);

    public Uri AddressOf(string path) => new Uri(Address, path);

    /// <summary>Returns the content of a small file, or null if the server has no such file.</summary>
    public async Task<byte[]?> ReadAsync(string path, int bytesMost, CancellationToken cancellation)
    {
        using var content = new MemoryStream();
        var isThere = await (this with { Limit = Silence }).CopyAsync(path, content, bytesMost, cancellation);
        return isThere ? content.ToArray() : null;
    }

    /// <returns>False if the server has no such file.</returns>
    /// <exception cref="RefusedException">The file has not arrived completely.</exception>
    /// <exception cref="IOException">The target does not take the file.</exception>
    public async Task<bool> CopyAsync(string path, Stream target, long bytesMost, CancellationToken cancellation)
    {
        var address = AddressOf(path);
        using var late = new TimeLimit(Limit, cancellation);
        using var silent = new TimeLimit(Silence, late.Token);
        try
        {
            using var client = DownloadClient.Create(Silence / 2);
            using var answer = await client.GetAsync(address, HttpCompletionOption.ResponseHeadersRead, silent.Token);
            if (answer.StatusCode == HttpStatusCode.NotFound)
                return false;
            if (!answer.IsSuccessStatusCode)
                throw new RefusedException(
                    $"{address}: the server answers with {await OutsideReason.OfAsync(answer, silent.Token)}");
            await CopyAsync(address, answer.Content, target, bytesMost, silent);
            return true;
        }
        catch (HttpRequestException e)
        {
            throw new RefusedException($"{address} cannot be downloaded: {OutsideReason.Of(e)}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new RefusedException(late.IsExpired
                ? $"the download of {address} took over {Amount.Time((long)Limit.TotalMilliseconds)}"
                : $"{address}: the server has sent nothing for {Amount.Time((long)Silence.TotalMilliseconds)}");
        }
    }

    private static async Task CopyAsync(
        Uri address, HttpContent content, Stream target, long bytesMost, TimeLimit silent)
    {
        var (body, buffer) = (await content.ReadAsStreamAsync(silent.Token), new byte[1 << 16]);
        var bytes = 0L;
        while (await ReadAsync(address, body, buffer, bytes, silent.Token) is var read and > 0)
        {
            bytes += read;
            if (Math.Max(bytes, content.Headers.ContentLength ?? 0) > bytesMost)
                throw new RefusedException($"{address} has more than {Amount.Bytes(bytesMost)}, the limit for it");
            await target.WriteAsync(buffer.AsMemory(0, read), silent.Token);
            silent.Restart();
        }
    }

    // A broken connection and a full disk are both an IOException, so only the place tells them apart.
    private static async Task<int> ReadAsync(
        Uri address, Stream body, byte[] buffer, long bytes, CancellationToken cancellation)
    {
        try
        {
            return await body.ReadAsync(buffer, cancellation);
        }
        catch (IOException)
        {
            throw new RefusedException(
                $"the download of {address} was cut after {Amount.Bytes(bytes)}; run the command again");
        }
    }
}
