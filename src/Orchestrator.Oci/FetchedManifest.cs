namespace Orchestrator.Oci;

/// <summary>A document from a registry. Its digest is verified.</summary>
public sealed record FetchedManifest(Digest Digest, string MediaType, byte[] Content);
