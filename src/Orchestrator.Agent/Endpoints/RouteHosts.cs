using System.Collections.Concurrent;
using System.Net;
using Orchestrator.Model;
using Orchestrator.Model.Routes;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Knows which public hosts lead the containers of a preview to its own routes. Several threads may read while
/// one writes.</summary>
public sealed class RouteHosts
{
    /// <summary>The address at which each container of a preview reaches these routes.</summary>
    public static readonly IPAddress InnerAddress = IPAddress.Parse("127.0.0.12");

    private readonly ConcurrentDictionary<string, (string Stack, string[] Hosts)> _byService = [];

    public void Put(string id, ServiceEndpoint? endpoint)
    {
        if (endpoint is null || endpoint.Http.Count + endpoint.ParentHosts.Count == 0)
            _byService.TryRemove(id, out _);
        else
            _byService[id] = (endpoint.Stack,
                [.. endpoint.Http.Select(r => r.Host), .. endpoint.ParentHosts.Keys, .. endpoint.ParentHosts.Values]);
    }

    /// <summary>Returns whether the stack is a preview, and the name is a host of it or of its parent.</summary>
    public bool LeadsInside(string stack, string name)
    {
        if (PreviewNames.ParentOf(stack) is not { } parent)
            return false;
        // A wildcard does not cover a host for which another stack has a route.
        var owners = StacksWith(name);
        if (owners.TrueForAll(other => other != stack && PreviewNames.IsPreview(other)) && name.Contains('.'))
            owners = StacksWith(HttpRoutes.WildcardOf(name));
        return owners.Contains(stack) || owners.Contains(parent);
    }

    private List<string> StacksWith(string host) =>
        [.. _byService.Where(service => service.Value.Hosts.Contains(host)).Select(service => service.Value.Stack)];
}
