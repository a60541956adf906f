using Orchestrator.Model;

namespace Orchestrator.Tests.Model.Images;

/// <summary>Makes manifests and pushes for tests of the cluster's registry.</summary>
internal static class Pushes
{
    public static string Digest(int number) => $"sha256:{number:x64}";

    /// <summary>An image with one layer of its own.</summary>
    public static RegistryManifest Image(int number, string repository = "shop/web", string subject = "") => new()
    {
        Repository = repository,
        Digest = Digest(number),
        MediaType = "application/vnd.oci.image.manifest.v1+json",
        Size = 500,
        References = { new RegistryContent { Digest = Digest(number + 1_000_000), Size = 1000 } },
        Subject = subject,
    };

    public static RegistryManifest Index(int number, params IEnumerable<int> images) => new()
    {
        Repository = "shop/web",
        Digest = Digest(number),
        MediaType = "application/vnd.oci.image.index.v1+json",
        Size = 300,
        References = { images.Select(image => new RegistryContent { Digest = Digest(image), Size = 500 }) },
    };

    public static Operation Push(RegistryManifest manifest, string nodeId, params IEnumerable<string> tags) =>
        new() { PutManifest = new() { Manifest = manifest, NodeId = nodeId, Tags = { tags } } };

    public static Operation Report(string nodeId, string digest, bool failed = false) =>
        new() { ReportCopy = new() { NodeId = nodeId, Digest = digest, Failed = failed } };
}
