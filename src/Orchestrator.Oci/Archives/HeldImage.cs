using System.Text;
using System.Text.Json.Nodes;

namespace Orchestrator.Oci.Archives;

/// <param name="Blobs">The config and the layers of the manifest.</param>
public sealed record HeldManifest(FetchedManifest Document, IReadOnlyList<Descriptor> Blobs);

/// <summary>The part of an image that an archive contains completely. Some programs save a single platform, together
/// with an index that still lists all of them.</summary>
/// <param name="Top">The document to push as the image. If platforms are missing, it is an index of the complete ones,
/// or the manifest of the only complete one.</param>
/// <param name="Manifests">The manifests whose config and layers are complete.</param>
/// <param name="LeftOut">The platforms that the image lists and the archive does not have.</param>
public sealed record HeldImage(FetchedManifest Top, IReadOnlyList<HeldManifest> Manifests,
    IReadOnlyList<Platform> LeftOut)
{
    private const string Subject = "vnd.docker.reference.digest";

    /// <summary>Reduces an index to the manifests that the archive has completely.</summary>
    /// <param name="index">The document of the index.</param>
    /// <param name="entries">The entries of the index.</param>
    /// <param name="held">The complete manifests.</param>
    internal static HeldImage Of(FetchedManifest index, IReadOnlyList<Descriptor> entries,
        IReadOnlyList<HeldManifest> held)
    {
        var digests = held.Select(m => m.Document.Digest).ToHashSet();
        // An attestation describes another image, so it is only kept together with that image.
        var kept = entries.Select(e => e.Digest).Where(digests.Contains)
            .Except(entries.Where(e => SubjectOf(e) is { } subject && !digests.Contains(subject)).Select(e => e.Digest))
            .ToHashSet();
        if (kept.Count == entries.DistinctBy(e => e.Digest).Count())
            return new(index, held, []);
        var manifests = held.Where(m => kept.Contains(m.Document.Digest)).ToList();
        var leftOut = entries.Where(e => !kept.Contains(e.Digest) && e.Platform is { Os: not ("" or "unknown") })
            .Select(e => e.Platform!.Platform).Distinct().ToList();
        return new(manifests is [var only] ? only.Document : Without(index, kept), manifests, leftOut);
    }

    private static Digest? SubjectOf(Descriptor entry) =>
        entry.Annotations?.GetValueOrDefault(Subject) is { } text && Digest.TryParse(text, out var digest)
            ? digest : null;

    // The document is edited as JSON, so that all other fields stay unchanged.
    private static FetchedManifest Without(FetchedManifest index, HashSet<Digest> kept)
    {
        var document = JsonNode.Parse(index.Content)!;
        var manifests = document["manifests"]!.AsArray();
        for (var i = manifests.Count - 1; i >= 0; i--)
            if (!kept.Contains(Digest.Parse(manifests[i]!["digest"]!.GetValue<string>())))
                manifests.RemoveAt(i);
        var content = Encoding.UTF8.GetBytes(document.ToJsonString());
        return new FetchedManifest(Digest.Of(content), index.MediaType, content);
    }
}
