using Orchestrator.Oci.Registry;

namespace Orchestrator.Registry.Caching;

/// <summary>The settings for requests to the registry whose images are cached.</summary>
internal static class UpstreamOptions
{
    // Clients wait during these times. If the other registry does not answer, they should soon get the cached tags.
    private static readonly TimeSpan s_connecting = TimeSpan.FromSeconds(5), s_answering = TimeSpan.FromSeconds(15);

    public static RegistryOptions Of(CacheOptions options)
    {
        var upstream = options.Upstream;
        return new RegistryOptions
        {
            InsecureRegistries =
                upstream.Server.Scheme == Uri.UriSchemeHttp ? new HashSet<string> { upstream.Registry } : [],
            FindCredentials = (_, _) => new(options.Login is { } file ? FindLogin(file) : null),
            AttemptsMax = 2,
            RetryAfterMax = s_connecting,
            ConnectTimeout = s_connecting,
            IdleTimeout = s_answering,
        };
    }

    // While somebody changes the file, it may have no valid login. The other registry then refuses the request.
    private static RegistryCredentials? FindLogin(string file)
    {
        try
        {
            return ReadLogin(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            return null;
        }
    }

    /// <exception cref="FormatException">The file has no login.</exception>
    public static RegistryCredentials ReadLogin(string file) =>
        File.ReadLines(file).FirstOrDefault()?.Trim().Split(':', 2) is [{ Length: > 0 } user, { Length: > 0 } password]
            ? new RegistryCredentials(user, password)
            : throw new FormatException($"{file}:1: expected USER:PASSWORD");
}
