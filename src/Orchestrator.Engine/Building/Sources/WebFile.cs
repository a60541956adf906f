using System.Net.Http.Headers;
using System.Text;
using Orchestrator.Execution;
using Orchestrator.Oci;
using Orchestrator.Outside;

namespace Orchestrator.Engine.Building.Sources;

/// <summary>Downloads the files that ADD names by a URL.</summary>
internal sealed class WebFile(IDestinationLimit? destinations = null) : IDisposable
{
    private const long BytesMax = 16L << 30;
    private const int PieceBytes = 1 << 17;

    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(60);

    private readonly HttpClient _client =
        OutsideClient.Create(new OutsideOptions { RateLimitPatience = s_silence / 2, Destinations = destinations });

    /// <summary>Writes the file into a directory, under the last part of the URL's path.</summary>
    /// <param name="url">The URL.</param>
    /// <param name="checksum">The expected digest; null: any.</param>
    /// <param name="directory">An existing directory.</param>
    /// <param name="cancellation">Stops the download.</param>
    /// <returns>The name of the file.</returns>
    /// <exception cref="BuildException">The download failed, or the content has another digest.</exception>
    public async Task<string> DownloadAsync(
        string url, string? checksum, string directory, CancellationToken cancellation)
    {
        if (checksum is not null && !Digest.TryParse(checksum, out _))
            throw new BuildException($"--checksum={checksum}: expected sha256: and 64 hexadecimal digits");
        using var request = RequestFor(new Uri(url));
        // Errors show this form, which has no password.
        url = request.RequestUri!.AbsoluteUri;
        var name = NameOf(url);
        var path = Path.Combine(directory, name);
        using var silence = new TimeLimit(s_silence, cancellation);
        try
        {
            using var response = await _client.SendAsync(
                request, HttpCompletionOption.ResponseHeadersRead, silence.Token);
            if (!response.IsSuccessStatusCode)
                throw new BuildException(
                    $"{url} answers with status {await OutsideReason.OfAsync(response, cancellation)}");
            await SaveAsync(response, path, url, checksum, silence);
            File.SetLastWriteTimeUtc(path, response.Content.Headers.LastModified?.UtcDateTime ?? DateTime.UnixEpoch);
            return name;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new BuildException($"{url} has sent nothing for {s_silence.TotalSeconds} seconds");
        }
        catch (Exception e) when (e is HttpRequestException or UriFormatException)
        {
            throw new BuildException($"{url} cannot be downloaded: {OutsideReason.Of(e)}", e);
        }
    }

    public void Dispose() => _client.Dispose();

    private static async Task SaveAsync(
        HttpResponseMessage response, string path, string url, string? checksum, TimeLimit silence)
    {
        using var hash = checksum is null ? null : Digest.Parse(checksum).NewHash();
        await using var content = await response.Content.ReadAsStreamAsync(silence.Token);
        await using var file = File.Create(path);
        File.SetUnixFileMode(file.SafeFileHandle, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var buffer = new byte[PieceBytes];
        for (int read; (read = await content.ReadAsync(buffer, silence.Token)) > 0;)
        {
            silence.Restart();
            hash?.AppendData(buffer, 0, read);
            await file.WriteAsync(buffer.AsMemory(0, read), silence.Token);
            if (file.Length > BytesMax)
                throw new BuildException($"{url} is larger than {BytesMax >> 30} GiB");
        }
        if (hash is not null && Digest.FromHash(hash.GetHashAndReset()) is var actual && actual.ToString() != checksum)
            throw new BuildException($"{url} has the digest {actual}, not {checksum}");
    }

    // Sends the login in a URL as a header, because HttpClient ignores it there. A redirection to another server
    // drops the header.
    private static HttpRequestMessage RequestFor(Uri url)
    {
        if (url.UserInfo.Length == 0)
            return new HttpRequestMessage(HttpMethod.Get, url);
        var login = Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(url.UserInfo)));
        return new HttpRequestMessage(HttpMethod.Get, new UriBuilder(url) { UserName = "", Password = "" }.Uri)
        {
            Headers = { Authorization = new AuthenticationHeaderValue("Basic", login) },
        };
    }

    private static string NameOf(string url)
    {
        var name = Uri.UnescapeDataString(new Uri(url).AbsolutePath.TrimEnd('/').Split('/')[^1]);
        return name is "" or "." or ".." || name.Contains('/', StringComparison.Ordinal) ? "__unnamed__" : name;
    }
}
