using Microsoft.AspNetCore.Http;
using Orchestrator.Oci.Sharing;

namespace Orchestrator.Registry.Sharing;

public sealed record NodeImagesOptions
{
    /// <summary>The descriptor of the listening socket. It must stay open on exec, because .NET shuts down other
    /// sockets when it closes them, which would end the socket of the agent, too.</summary>
    public required ulong Socket { get; init; }

    /// <summary>The directory of a content store's blobs.</summary>
    public required string Blobs { get; init; }

    /// <summary>The directory with the blobs that the node still receives.</summary>
    public required string Arriving { get; init; }

    /// <summary>The directory with the lists of chunks.</summary>
    public required string Chunks { get; init; }

    /// <summary>The directory with <c>certificate.pem</c> and <c>key.pem</c>.</summary>
    public required string Credentials { get; init; }

    /// <summary>The key that signs the tickets of readers.</summary>
    public required byte[] TicketKey { get; init; }

    /// <summary>The clock of the tickets.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Answers the clients of the cluster's registry.</summary>
    public required RequestDelegate Registry { get; init; }

    /// <summary>The socket at which the agent answers the standbys of its volumes.</summary>
    public string Tunnel { get; init; } = PeerPaths.TunnelSocket;

    /// <summary>The time without connections after which the process ends.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(3);
}
