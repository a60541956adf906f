using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Images;

/// <summary>Keeps the manifests and indexes that this server has fetched lately. Docker Hub counts each download of
/// one as a pull, so workers get them from here. The class is thread-safe.</summary>
internal sealed class FetchedDocuments
{
    private const int DocumentsMost = 256, BytesMost = 64 << 10;

    private readonly Lock _lock = new Lock();
    private readonly OrderedDictionary<(string Image, string Digest), byte[]> _documents = [];
    private readonly OrderedDictionary<Digest, IReadOnlyList<Platform>> _platforms = [];

    public void Add(ResolvedImage image)
    {
        var documents = image.Documents.Where(document => document.Content.Length <= BytesMost
            && (MediaTypes.IsIndex(document.MediaType) || MediaTypes.IsManifest(document.MediaType)));
        lock (_lock)
        {
            foreach (var document in documents)
                _documents[(image.Digest.ToString(), document.Digest.ToString())] = document.Content;
            while (_documents.Count > DocumentsMost)
                _documents.RemoveAt(0);
            _platforms[image.Digest] = image.Platforms;
            if (_platforms.Count > DocumentsMost)
                _platforms.RemoveAt(0);
        }
    }

    /// <summary>Returns the platforms of an image, or null if it was not fetched lately.</summary>
    public IReadOnlyList<Platform>? FindPlatforms(Digest image)
    {
        lock (_lock)
            return _platforms.GetValueOrDefault(image);
    }

    /// <summary>Returns a document of an image, or nothing.</summary>
    public byte[] Find(string image, string digest)
    {
        lock (_lock)
            return _documents.GetValueOrDefault((image, digest), []);
    }
}
