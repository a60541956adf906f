using System.Collections.Concurrent;
using Google.Protobuf;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Remembers the digests of clients' files, because their lists have none. As in Docker, a file counts as
/// unchanged while its project, path, size and time are the same.</summary>
internal sealed class KnownFiles
{
    private const int FilesMost = 200_000;

    private readonly ConcurrentDictionary<(string Place, ByteString Path), Known> _files = [];

    public Digest? Find(string place, FileFacts file) => _files.TryGetValue((place, file.Path), out var known)
        && (known.Size, known.ModifiedNs) == (file.Size, file.ModifiedNs) ? known.Content : null;

    public void Note(string place, FileFacts file, Digest content) =>
        _files[(place, file.Path)] = new Known(file.Size, file.ModifiedNs, content);

    /// <summary>Forgets the files of all other places if there are too many.</summary>
    public void MakeRoom(string place)
    {
        if (_files.Count > FilesMost)
            foreach (var key in _files.Keys.Where(key => key.Place != place))
                _files.TryRemove(key, out _);
    }

    private readonly record struct Known(long Size, long ModifiedNs, Digest Content);
}
