using Orchestrator.Model.Sources;

namespace Orchestrator.Agent.Sources;

internal static class SubmoduleAddress
{
    /// <summary>Returns the address of a submodule with the scheme, the user and the port of its parent, because the
    /// source has secrets only for that way. Returns null if the submodule is on another server.</summary>
    public static string? Resolve(string parent, string written)
    {
        var own = GitUrl.Parse(parent)!;
        written = GitUrl.WithoutUser(written);
        var (server, path) = Split(parent);
        if (written.StartsWith("../", StringComparison.Ordinal) || written.StartsWith("./", StringComparison.Ordinal))
            path = Path.GetFullPath($"/{path}/{written}")[1..];
        else if (GitUrl.Parse(written) is { } other && other.Host == own.Host
            && (other.Scheme != own.Scheme || PortOf(other) == PortOf(own)))
            path = Split(written).Path;
        else
            return null;
        return GitUrl.Parse(server + path) is { } found && found with { Path = own.Path } == own ? server + path : null;
    }

    private static int PortOf(GitUrl url) => (url.Port, url.Scheme) switch
    {
        (0, "ssh") => 22,
        (0, "https") => 443,
        (0, _) => 80,
        _ => url.Port,
    };

    private static (string Server, string Path) Split(string address)
    {
        var scheme = address.IndexOf("://", StringComparison.Ordinal);
        var end = scheme < 0 ? address.LastIndexOf(':') : address.IndexOf('/', scheme + "://".Length);
        var path = address[(end + 1)..].TrimStart('/');
        return (address[..^path.Length], path);
    }
}
