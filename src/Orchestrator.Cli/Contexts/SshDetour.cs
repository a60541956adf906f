using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Authentication;
using Orchestrator.Execution;

namespace Orchestrator.Cli.Contexts;

/// <summary>Connects to the servers whose address is an <see cref="SshAddress"/>. TLS runs within the tunnel, so the
/// machine of ssh need not be trusted.</summary>
internal sealed class SshDetour
{
    // A person may have to type a passphrase.
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    // Failed calls are repeated quickly, and machines ban a client that tries to log in so often.
    private const long PauseMs = 5000;

    private readonly ConcurrentDictionary<SshAddress, (long UntilMs, string Reason)> _failures = [];

    /// <summary>Returns null for an ordinary address.</summary>
    /// <exception cref="IOException">The server cannot be reached. The message has the words of ssh.</exception>
    public Task<Stream>? ConnectAsync(string address, SslClientAuthenticationOptions tls, CancellationToken stop) =>
        SshAddress.Parse(address) is { } server ? ConnectAsync(server, tls, stop) : null;

    private async Task<Stream> ConnectAsync(
        SshAddress server, SslClientAuthenticationOptions tls, CancellationToken stop)
    {
        if (_failures.TryGetValue(server, out var last) && Environment.TickCount64 < last.UntilMs)
            throw new IOException(last.Reason);
        using var limit = new TimeLimit(s_limit, stop);
        var tunnel = new SshStream(server);
        var stream = new SslStream(tunnel);
        try
        {
            await stream.AuthenticateAsClientAsync(tls, limit.Token).WaitAsync(limit.Token);
            return stream;
        }
        catch (Exception e) when (e is IOException or AuthenticationException or OperationCanceledException)
        {
            var said = await tunnel.FindReasonAsync();
            await stream.DisposeAsync();
            stop.ThrowIfCancellationRequested();
            var other = limit.IsExpired ? $"no answer within {s_limit.TotalSeconds} s" : e.Message;
            throw Remember(server, $"{server}: {(said.Length > 0 ? said : other)}");
        }
    }

    private IOException Remember(SshAddress server, string reason)
    {
        var isFinal = reason.Contains("Permission denied", StringComparison.Ordinal);
        _failures[server] = (isFinal ? long.MaxValue : Environment.TickCount64 + PauseMs, reason);
        return new IOException(reason);
    }
}
