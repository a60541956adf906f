using Microsoft.AspNetCore.Http;
using Orchestrator.Oci.Sharing;

namespace Orchestrator.Registry.Sharing;

/// <summary>Passes each request to the endpoint for its path.</summary>
internal sealed class NodeRequests(NodeBlobEndpoint blobs, AgentTunnel tunnel, RequestDelegate registry)
{
    public Task HandleAsync(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "";
        if (path.StartsWith(PeerPaths.Blobs, StringComparison.Ordinal))
            return blobs.GetAsync(context, path[PeerPaths.Blobs.Length..], blobs.SendAsync);
        if (path.StartsWith(PeerPaths.Chunks, StringComparison.Ordinal))
            return blobs.GetAsync(context, path[PeerPaths.Chunks.Length..], blobs.SendChunksAsync);
        if (path == PeerPaths.Tunnel)
            return blobs.GetAsync(context, PeerPaths.TunnelDigest.ToString(), (allowed, _) => tunnel.RunAsync(allowed));
        // The registry also answers all unknown addresses, with an error that its clients understand.
        return registry(context);
    }
}
