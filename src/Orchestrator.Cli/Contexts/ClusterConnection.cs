using Orchestrator.Transport;
using Orchestrator.Units;

namespace Orchestrator.Cli.Contexts;

/// <summary>Opens the channel to the servers, with a certificate, a saved session or a token from the
/// environment.</summary>
internal static class ClusterConnection
{
    public static bool HasTokenVariable => Environment.GetEnvironmentVariable(AccessToken.Variable) is not null;

    /// <param name="named">The value of <c>--context</c>, or null.</param>
    public static ServerChannel Open(string? named)
    {
        var token = ReadTokenVariable();
        var path = SavedContexts.OfUser().Find(named);
        var servers = named is null ? Environment.GetEnvironmentVariable(AccessToken.ServersVariable) : null;
        if (token is null || (servers is not { Length: > 0 } && File.Exists(path)))
            return Open(path, token);
        var addresses = ParseServers(servers ?? "", $"${AccessToken.ServersVariable}");
        var trusted = Task.Run(() => FetchAuthorityAsync(addresses, token.Fingerprint, default)).GetAwaiter()
            .GetResult();
        return new(addresses, trusted, token.Text);
    }

    /// <summary>Refuses a system without TLS 1.3, whose own error would not name the reason.</summary>
    public static void RequireTls(SystemRules system)
    {
        if (system.TlsObstacle is { } obstacle)
            throw new RefusedException(obstacle, ExitCode.Unreachable);
    }

    /// <summary>Lets the channel reach those servers through ssh whose addresses say so.</summary>
    public static ServerChannel WithSsh(ServerChannel channel)
    {
        RequireTls(SystemRules.Current);
        channel.Detour = new SshDetour().ConnectAsync;
        return channel;
    }

    public static string[] ParseServers(string text, string source) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is [_, ..] all
        && all.Select(s => s.EndsWith(']') || !s.Contains(':') ? $"{s}:4600" : s).ToArray() is var addresses
        && addresses.All(a => !a.Contains('/') && Uri.TryCreate($"https://{a}", UriKind.Absolute, out _)) ? addresses
            : throw new RefusedException(
                $"{source}: got \"{text}\"; expected the cluster's servers as HOST[:PORT],...", ExitCode.Usage);

    /// <summary>Gets the CA from the first server that has the one with this fingerprint.</summary>
    public static async Task<TrustedAuthorities> FetchAuthorityAsync(
        IReadOnlyList<string> servers, string fingerprint, CancellationToken cancellation)
    {
        RequireTls(SystemRules.Current);
        var attempts = servers.Select(server => Joiner.FetchAuthorityAsync(server, cancellation)).ToList();
        await foreach (var attempt in Task.WhenEach(attempts))
            if (attempt.IsCompletedSuccessfully && await attempt is { } ca
                && AccessToken.FingerprintOf(ca) == fingerprint)
                return new([ca]);
        await (attempts.Find(attempt => attempt.IsCompletedSuccessfully) ?? attempts[0]);
        throw new RefusedException(
            $"the token or fingerprint is for another cluster than that of {string.Join(", ", servers)}, or for its "
            + "former CA; no secret was sent");
    }

    private static ServerChannel Open(string path, AccessToken? token)
    {
        var context = AdminContext.Load(path);
        var certificates = new Lazy<(Credentials? Own, TrustedAuthorities Trusted)>(() => Load(context, token));
        if (OperatingSystem.IsLinux())
            SystemCertificates.LeaveOut(() => certificates.Value.Trusted.All[0]);
        var (credentials, trusted) = certificates.Value;
        if (token is not null && !trusted.All.Any(ca => AccessToken.FingerprintOf(ca) == token.Fingerprint))
            throw new RefusedException($"${AccessToken.Variable} is for another cluster than {path}, or its former CA");
        // The context in a server's data directory must also work after the machine has got another address.
        var isOnServer = File.Exists(Path.Combine(Path.GetDirectoryName(path)!, "server/settings.json"));
        var servers = isOnServer ? LocalServers.WithLoopback(context.Servers) : context.Servers;
        var channel = WithSsh(credentials is null ? new ServerChannel(servers, trusted, token?.Text ?? context.Token)
            : new ServerChannel(servers, credentials));
        channel.ConnectEarly();
        return channel;
    }

    private static (Credentials? Own, TrustedAuthorities Trusted) Load(AdminContext context, AccessToken? token)
    {
        NetworkWarmUp.Begin();
        var own = token is null && context.Token is null ? context.ToCredentials() : null;
        return (own, own?.Trusted ?? TrustedAuthorities.Parse(context.Ca));
    }

    // An empty variable is an error, because a job with a missing secret must not go on with the rights of a context.
    private static AccessToken? ReadTokenVariable() =>
        Environment.GetEnvironmentVariable(AccessToken.Variable) is not { } text ? null
            : AccessToken.Parse(AccessToken.Access, text) ?? throw new RefusedException(
                $"${AccessToken.Variable} is {(text.Length == 0 ? "empty" : "no token")}; expected ORC-1-access-... "
                + "from `orc token create`",
                ExitCode.Usage);
}
