using Orchestrator.Engine.Images;
using Orchestrator.Oci;

namespace Orchestrator.Local;

/// <summary>Finds a local image by a reference, a digest, or the beginning of a digest.</summary>
internal static class ImageNames
{
    private const int ShortestDigest = 4;

    /// <summary>Returns the image, or null if there is none or if several digests begin with the name.</summary>
    public static StoredImage? Find(ImageStore images, string name)
    {
        if (Digest.TryParse(name, out var digest))
            return images.Find(digest);
        if (ImageReference.TryParse(name, out var reference, out _) && images.Find(reference) is { } named)
            return named;
        var hex = name.StartsWith("sha256:", StringComparison.Ordinal) ? name[7..] : name;
        if (hex.Length < ShortestDigest || !hex.All(char.IsAsciiHexDigitLower))
            return null;
        var begun = images.Images.Where(i => i.Digest.Hex.StartsWith(hex, StringComparison.Ordinal) || i.ManifestDigest.Hex.StartsWith(hex, StringComparison.Ordinal)).ToList();
        return begun.Count == 1 ? begun[0] : null;
    }
}
