using Orchestrator.Transport;

namespace Orchestrator.Cli.Contexts;

/// <summary>Chooses the addresses of a context. A server behind NAT does not know the address at which a user reaches
/// it, so the cluster's own list is not enough.</summary>
internal static class ContextAddresses
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    /// <summary>Tries the addresses, and returns the new list for the context.</summary>
    public static async Task<IReadOnlyList<string>> RefreshAsync(
        AdminContext context, IReadOnlyList<string> advertised, CancellationToken cancellation)
    {
        if (context.Servers.Where(address => SshAddress.Parse(address) is not null).ToList() is [_, ..] tunnels)
            return tunnels;
        if (!context.Servers.Except(advertised).Any())
            return advertised;
        var answering = await Task.WhenAll(context.Servers.Union(advertised)
            .Select(async address => await AnswersAsync(context, address, cancellation) ? address : null));
        return Merge(context.Servers, advertised, [.. answering.OfType<string>()]);
    }

    /// <summary>Keeps an old address while it answers. If no advertised address answers, all old ones stay, because a
    /// silent one may be the only way to a server that is down for now.</summary>
    public static IReadOnlyList<string> Merge(
        IReadOnlyList<string> old, IReadOnlyList<string> advertised, IReadOnlyList<string> answering) =>
        [.. answering.Union(advertised.Intersect(answering).Any() ? [] : old.Except(advertised)).Union(advertised)];

    /// <summary>Returns the hosts at which the user reaches servers, and which the servers do not know.</summary>
    public static IEnumerable<string> OutsideHosts(IEnumerable<string> used, IEnumerable<string> advertised) =>
        HostsOf(used).Except(HostsOf(advertised));

    private static IEnumerable<string> HostsOf(IEnumerable<string> addresses) => addresses
        .Where(address => !address.Contains('@', StringComparison.Ordinal))
        .Select(address => Uri.TryCreate($"https://{address}", UriKind.Absolute, out var url) ? url : null)
        .Where(url => url is { IsLoopback: false }).Select(url => url!.IdnHost);

    private static async Task<bool> AnswersAsync(AdminContext context, string address, CancellationToken cancellation)
    {
        try
        {
            var tls = Tls.ToServer(TrustedAuthorities.Parse(context.Ca));
            await using var connection = await Tls.ConnectAsync(address, tls, s_patience, cancellation);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
