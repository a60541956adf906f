using System.Text.Json;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.Images;

/// <summary>Adds the volumes and the platform of the image to a pushed manifest. The servers need both, but have no
/// access to the image's config.</summary>
internal sealed class ManifestFacts(ContentStore content)
{
    private const int ConfigBytesMost = 16 << 20;

    public async Task AddAsync(RegistryManifest manifest, CancellationToken cancellation)
    {
        manifest.Volumes.Clear();
        manifest.Platform = "";
        // Do nothing for artifacts such as signatures, because they have no image config to read.
        if (!MediaTypes.IsManifest(manifest.MediaType) || manifest.References.Count == 0
            || await ReadAsync(manifest.References[0].Digest, cancellation) is not { } config)
            return;
        manifest.Volumes.Add(config.Volumes.Order(StringComparer.Ordinal).Take(SharingNode.VolumesMost));
        manifest.Platform = config.Platform.ToString();
    }

    private async Task<ImageConfig?> ReadAsync(string digest, CancellationToken cancellation)
    {
        if (!Digest.TryParse(digest, out var blob) || new FileInfo(content.PathOf(blob)) is not
            { Exists: true, Length: <= ConfigBytesMost } file)
            return null;
        try
        {
            await using var stream = file.OpenRead();
            return await JsonSerializer.DeserializeAsync(stream, OciJson.Default.ImageConfig, cancellation);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
