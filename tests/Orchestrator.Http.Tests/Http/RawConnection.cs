using System.Net.Security;
using System.Net.Sockets;
using System.Text;

namespace Orchestrator.Tests.Http;

/// <summary>A connection on which a test reads and writes single bytes. Each character is one byte.</summary>
internal sealed class RawConnection(TcpClient client) : IDisposable
{
    private Stream _stream = client.GetStream();

    private static CancellationToken Cancellation => TestIngress.Cancellation;

    public async Task BeginTlsAsync(string name)
    {
        var stream = new SslStream(_stream, false, (_, certificate, _, _) => certificate is not null);
        _stream = stream;
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = name }, Cancellation);
    }

    public ValueTask WriteAsync(string text) => _stream.WriteAsync(Encoding.Latin1.GetBytes(text), Cancellation);

    /// <summary>Reads until the text has arrived or the stream ends.</summary>
    public async Task<string> ReadToAsync(string end)
    {
        var text = new StringBuilder();
        var next = new byte[1];
        // Comparing the whole text after each byte would take long for large headers.
        while ((text.Length == 0 || text[^1] != end[^1] || !text.ToString().EndsWith(end, StringComparison.Ordinal))
            && await _stream.ReadAsync(next, Cancellation) > 0)
            text.Append((char)next[0]);
        return text.ToString();
    }

    public Task<string> ReadHeadAsync() => ReadToAsync("\r\n\r\n");

    public async Task<string> ReadAsync(int length)
    {
        var bytes = new byte[length];
        await _stream.ReadExactlyAsync(bytes, Cancellation);
        return Encoding.Latin1.GetString(bytes);
    }

    public async Task<string> ReadToEndAsync()
    {
        using var all = new MemoryStream();
        await _stream.CopyToAsync(all, Cancellation);
        return Encoding.Latin1.GetString(all.ToArray());
    }

    /// <summary>Reads until the connection ends, which may be by a reset.</summary>
    /// <returns>The text; null if the connection does not end in time.</returns>
    public async Task<string?> ReadToAnyEndAsync(TimeSpan limit)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        cancellation.CancelAfter(limit);
        using var all = new MemoryStream();
        try
        {
            await _stream.CopyToAsync(all, cancellation.Token);
        }
        catch (IOException)
        {
            // The bytes before the reset are part of the result.
        }
        catch (OperationCanceledException) when (!Cancellation.IsCancellationRequested)
        {
            return null;
        }
        return Encoding.Latin1.GetString(all.ToArray());
    }

    /// <summary>Sends a request, and reads until the connection ends.</summary>
    public async Task<string> AskAsync(string request)
    {
        await WriteAsync(request);
        return await ReadToEndAsync();
    }

    public void EndWriting() => client.Client.Shutdown(SocketShutdown.Send);

    public void Dispose()
    {
        _stream.Dispose();
        client.Dispose();
    }
}
