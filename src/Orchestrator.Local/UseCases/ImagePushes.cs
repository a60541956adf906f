using Orchestrator.Engine.Images;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Oci.Registry;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Local.UseCases;

/// <summary>Pushes images of this machine to registries.</summary>
/// <param name="images">The store.</param>
/// <param name="registries">The logins and certificates of this machine for registries.</param>
internal sealed class ImagePushes(ImageStore images, RegistryOptions registries)
{
    /// <summary>Pushes an image to the registry that its name contains. If the user has no login for it, the cluster's
    /// login is used.</summary>
    /// <returns>The digest by which the registry knows the image.</returns>
    public async Task<Digest> PushAsync(
        PushImageRequest request, IProgress<PushProgress> progress, CancellationToken cancellation)
    {
        if (!ImageReference.TryParse(request.Reference, out var reference, out var error))
            throw LocalRefusal.Invalid(error);
        if (reference.Digest is not null)
            throw LocalRefusal.Invalid($"image {request.Reference} cannot be pushed by a digest; name a tag");
        var image = images.Find(reference) ?? throw LocalRefusal.NotFound(
            $"there is no image \"{reference}\" on this machine; `orc tag` gives this name to an image");
        ImagePlatforms.Check(image, request.Platform);
        using var registry = new RegistryClient(Options(request, reference));
        if (request.Part == PushPart.Index)
            return await images.PushIndexAsync(image, reference, registry, cancellation);
        var target = request.Part == PushPart.Member ? reference.WithoutTag() : reference;
        return await images.PushAsync(image, target, registry, progress, cancellation);
    }

    private RegistryOptions Options(PushImageRequest request, ImageReference reference)
    {
        var options = request.Insecure ? registries with
        {
            InsecureRegistries = new HashSet<string>(registries.InsecureRegistries) { reference.Registry },
        } : registries;
        return options.With(reference, request.Login);
    }
}
