using Orchestrator.Outside;

namespace Orchestrator.Cli;

/// <summary>Makes the HTTP client for downloads, with the authorities and the proxy of the user's machine.</summary>
internal static class DownloadClient
{
    public static HttpClient Create(TimeSpan rateLimitPatience) => OutsideClient.Create(new OutsideOptions
    {
        RateLimitPatience = rateLimitPatience,
        Trust = OperatingSystem.IsLinux() ? SystemCertificates.ReadPolicy() : null,
        Adjust = UseSystemProxy,
    });

    // macOS and Windows have settings for a proxy, which .NET reads if no variable names one.
    private static void UseSystemProxy(SocketsHttpHandler handler)
    {
        if (!OperatingSystem.IsLinux() && !EnvironmentProxy.Current.IsSet)
            handler.Proxy = null;
    }
}
