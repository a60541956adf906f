using Orchestrator.Dockerfiles;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Outside;

namespace Orchestrator.Cli.Building;

/// <summary>Downloads a build context from a web server into a temporary file.</summary>
internal static class Download
{
    private const long BytesMax = 4L << 30;
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);

    /// <exception cref="RefusedException">The server does not send the file, or the file is too large.</exception>
    public static async Task<Stream> OpenAsync(string url, CancellationToken cancellation)
    {
        var shown = RemoteSource.Shown(url);
        using var limit = new TimeLimit(s_patience, cancellation);
        var file = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, 1 << 16,
            FileOptions.DeleteOnClose);
        try
        {
            using var client = DownloadClient.Create(TimeSpan.FromMinutes(1));
            using var answer = await client.GetAsync(
                new Uri(url), HttpCompletionOption.ResponseHeadersRead, limit.Token);
            if (!answer.IsSuccessStatusCode)
                throw new RefusedException(
                    $"{shown}: the server answers with {await OutsideReason.OfAsync(answer, limit.Token)}");
            await CopyAsync(await answer.Content.ReadAsStreamAsync(limit.Token), file, shown, limit.Token);
            file.Position = 0;
            return file;
        }
        catch (Exception failed)
        {
            await file.DisposeAsync();
            throw failed is HttpRequestException or UriFormatException
                ? new RefusedException($"{shown}: {OutsideReason.Of(failed)}")
                : failed is OperationCanceledException && !cancellation.IsCancellationRequested
                    ? new RefusedException($"the download of {shown} took over {s_patience.TotalMinutes:0} min")
                    : failed;
        }
    }

    private static async Task CopyAsync(Stream from, Stream to, string url, CancellationToken cancellation)
    {
        var buffer = new byte[1 << 16];
        for (int read; (read = await from.ReadAsync(buffer, cancellation)) > 0;)
        {
            await to.WriteAsync(buffer.AsMemory(0, read), cancellation);
            if (to.Length > BytesMax)
                throw new RefusedException(
                    $"{url} has more than {Amount.Bytes(BytesMax)}, the limit for a build context");
        }
    }
}
