using Orchestrator.Model;
using Orchestrator.Model.Routes;

namespace Orchestrator.Http.Proxy;

/// <summary>The hosts of one preview.</summary>
internal sealed class PreviewSite(string stack, IEnumerable<ServiceEndpoint> services)
{
    private readonly Dictionary<string, string> _byParentHost = services.SelectMany(service => service.ParentHosts)
        .DistinctBy(host => host.Value).ToDictionary(host => host.Value, host => host.Key);

    public string Stack => stack;

    public IReadOnlySet<string> Hosts { get; } =
        services.SelectMany(service => service.Http).Select(route => route.Host).ToHashSet();

    /// <summary>Returns the preview's host in place of one of the parent, or null for any other host.</summary>
    public string? Translate(ReadOnlySpan<char> host)
    {
        var name = host.TrimEnd('.').ToString().ToLowerInvariant();
        return Hosts.Contains(name) ? null
            : _byParentHost.GetValueOrDefault(name) ?? _byParentHost.GetValueOrDefault(HttpRoutes.WildcardOf(name));
    }
}
