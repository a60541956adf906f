using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Engine;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Bake gives the result of one target to the next as a graph. Ours has a single node, which names the image.
/// </summary>
internal static class LinkedImages
{
    public const string NoGraphs = "raw LLB is not supported; this engine builds only from Dockerfiles";

    private const string Scheme = "orchestrator-image://";

    public static ResultReference Describe(Digest image)
    {
        var source = new GraphNode { Source = new Named { Name = $"{Scheme}{image}" } }.ToByteString();
        var result = new GraphNode { Inputs = { new Named { Name = DigestOf(source) } } }.ToByteString();
        var graph = new Graph { Nodes = { source, result }, Notes = { [DigestOf(source)] = new NoFields() } };
        return new ResultReference { Id = $"{image}", Graph = graph };
    }

    /// <returns>A name with which the builder finds the image.</returns>
    public static string Read(Graph? graph) =>
        graph?.Nodes is [var node, _] && GraphNode.Parser.ParseFrom(node).Source?.Name is { } name
        && name.StartsWith(Scheme, StringComparison.Ordinal)
            ? $"built@{name[Scheme.Length..]}" : throw new BuildException(NoGraphs);

    private static string DigestOf(ByteString node) => $"{Digest.FromHash(SHA256.HashData(node.Span))}";
}
