using System.Text.RegularExpressions;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Secrets;

/// <summary>Gets the login for one registry from a credential helper that the owner has installed on this server. The
/// class is thread-safe.</summary>
internal sealed partial class RenewedLogin(string name, string registry, TimeProvider time)
{
    private const int ReasonMost = 300;
    private static readonly TimeSpan s_fresh = TimeSpan.FromMinutes(5), s_pause = TimeSpan.FromSeconds(10);

    // Agents wait only some seconds for a login, and then pull without one.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new Lock();
    private Task<RegistryCredentials>? _asking;
    private volatile RegistryCredentials? _last;
    private long _askedAt;

    /// <summary>A name is part of a file's name, so it must not lead to any other program.</summary>
    public static bool IsName(string text) => Name().IsMatch(text);

    /// <summary>Returns the login. While the helper fails or hangs, this is its last one.</summary>
    /// <exception cref="Grpc.Core.RpcException">The helper has never given a login.</exception>
    public async Task<RegistryCredentials> FindAsync(CancellationToken cancellation)
    {
        var asking = Current();
        try
        {
            return await asking.WaitAsync(_last is null ? Timeout.InfiniteTimeSpan : s_patience, time, cancellation);
        }
        catch (TimeoutException)
        {
            return _last!;
        }
        catch (CredentialProgramException e)
        {
            return _last ?? throw Refusals.Precondition(
                $"server {Environment.MachineName}: {ShortText.Line(e.Message, ReasonMost)}");
        }
    }

    // All callers share one run, which goes on if they give up. So a slow helper still serves the next attempt.
    private Task<RegistryCredentials> Current()
    {
        lock (_lock)
        {
            var life = _asking is { IsFaulted: true } ? s_pause : s_fresh;
            if (_asking is null || time.GetElapsedTime(_askedAt) >= life)
                (_asking, _askedAt) = (Task.Run(AskAsync), time.GetTimestamp());
            return _asking;
        }
    }

    private async Task<RegistryCredentials> AskAsync()
    {
        var program = new CredentialProgram(name, Environment.GetEnvironmentVariable)
        {
            Patience = TimeSpan.FromSeconds(20), Remedy = "install it on each server",
        };
        var address = registry == ImageReference.DefaultRegistry ? "https://index.docker.io/v1/" : registry;
        return _last = await program.FindAsync(address, CancellationToken.None)
            ?? throw new CredentialProgramException($"the program {program.Program} has no login for {registry}");
    }

    [GeneratedRegex(@"^[a-z0-9][a-z0-9_-]{0,63}\z")]
    private static partial Regex Name();
}
