using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Agent.Routes;

/// <summary>Fetches the certificates of HTTP routes for the process that serves these routes.</summary>
/// <param name="fetch">Returns the content of a certificate by its version, or null if it no longer exists.</param>
/// <param name="loaded">Called with each certificate once it is loaded.</param>
/// <param name="logger">Receives failures.</param>
/// <param name="stop">Cancelled when the agent stops.</param>
internal sealed class RouteCertificates(
    Func<string, CancellationToken, Task<byte[]?>> fetch, Action<SecretContent> loaded, ILogger logger, CancellationToken stop)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private static readonly SecretContent s_missing = new();

    private readonly ConcurrentDictionary<string, SecretContent> _all = new(StringComparer.Ordinal);

    public IEnumerable<SecretContent> Loaded => _all.Values.Where(c => c != s_missing);

    /// <summary>Sets the certificates that routes use. Missing ones are fetched in the background, and all others are
    /// forgotten.</summary>
    /// <returns>True if the set of certificates has changed.</returns>
    public bool Keep(IReadOnlySet<string> versions)
    {
        if (versions.SetEquals(_all.Keys))
            return false;
        foreach (var version in _all.Keys.Where(v => !versions.Contains(v)))
            _all.TryRemove(version, out _);
        foreach (var version in versions.Where(v => _all.TryAdd(v, s_missing)))
            LoadAsync(version).Detach();
        return true;
    }

    private async Task LoadAsync(string version)
    {
        for (var isFirst = true; _all.ContainsKey(version) && !stop.IsCancellationRequested; isFirst = false)
        {
            try
            {
                if (await fetch(version, stop) is { } content)
                {
                    var certificate = new SecretContent { Version = version, Content = ByteString.CopyFrom(content) };
                    if (_all.TryUpdate(version, certificate, s_missing))
                        loaded(certificate);
                    return;
                }
            }
#pragma warning disable CA1031 // Try again after any failure, such as when no server answers.
            catch (Exception e) when (!stop.IsCancellationRequested)
#pragma warning restore CA1031
            {
                if (isFirst)
                    logger.LogWarning(
                        "the certificates for HTTP routes could not be fetched from the servers; trying again: "
                        + "{Message}",
                        e.Message);
            }
            await Task.Delay(s_pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
