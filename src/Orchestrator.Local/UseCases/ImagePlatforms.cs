using Orchestrator.Engine.Images;
using Orchestrator.Oci;

namespace Orchestrator.Local.UseCases;

/// <summary>Reads the platforms that users name. An image of this machine has one platform.</summary>
internal static class ImagePlatforms
{
    /// <summary>Returns null for an empty text.</summary>
    public static Platform? Parse(string text)
    {
        try
        {
            return text.Length == 0 ? null : Platform.Parse(text);
        }
        catch (FormatException e)
        {
            throw LocalRefusal.Invalid(e.Message);
        }
    }

    /// <exception cref="LocalRefusal">The image is for another platform.</exception>
    public static void Check(StoredImage image, string platform)
    {
        if (Parse(platform) is { } wanted && !wanted.Accepts(image.Config.Platform))
            throw LocalRefusal.Conflict(
                $"image {(image.References is [var name, ..] ? name : image.Digest.ToString())} is here for "
                + $"{image.Config.Platform}, not for {wanted}; `orc pull --platform {wanted}` pulls that one");
    }
}
