using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Orchestrator.Control.Leading;

namespace Orchestrator.Control.Relaying;

/// <summary>The gRPC services by which clients work on nodes. The leader answers them.</summary>
internal static class RelayedServices
{
    public static object[] Create(NodeRelay relay, Leader leader) =>
    [
        new BuildersEndpoint(relay, leader), new RelayedBuilds(relay), new RelayedImages(relay),
        new RelayedContainers(relay),
    ];

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<BuildersEndpoint>();
        routes.MapGrpcService<RelayedBuilds>();
        routes.MapGrpcService<RelayedImages>();
        routes.MapGrpcService<RelayedContainers>();
    }
}
