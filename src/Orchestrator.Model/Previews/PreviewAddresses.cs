using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Previews;

/// <summary>Tells where a preview answers.</summary>
public static class PreviewAddresses
{
    /// <summary>Returns a URL for each host, and then the open ports, such as "61000/tcp".</summary>
    public static IReadOnlyList<string> Of(StackSpec spec, PreviewData? data = null) =>
    [
        .. spec.Services.SelectMany(service => service.Http).GroupBy(route => route.Host)
            .Select(host => host.MinBy(route => route.Path.Length)!)
            .Select(route => OriginOf(route) + (route.Path == "/" ? "" : route.Path)),
        .. spec.Services.SelectMany(service => service.Ports)
            .Where(port => port.Published > 0 && data?.PortsClosed != true)
            .Select(port => FormattableString.Invariant($"{port.Published}/{Ports.Name(port.Protocol)}")).Distinct(),
    ];

    internal static string OriginOf(HttpRoute route) => $"{(route.HasTls() ? "https" : "http")}://{route.Host}";
}
