using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Model;

namespace Orchestrator.BuildContexts;

/// <summary>The files of a build context, and their content.</summary>
/// <param name="open">Opens the file at a place.</param>
public sealed class ContextSource(
    IReadOnlyList<ContextFile> files, IReadOnlyDictionary<ByteString, ContentPlace> contents,
    Func<ContentPlace, SafeFileHandle> open)
{
    private const int ChunkBytes = 256 << 10;

    public static ContextSource Empty { get; } = new([], new Dictionary<ByteString, ContentPlace>(),
        _ => throw new IOException("an empty build context has no files"));

    public IReadOnlyList<ContextFile> Files => files;

    public bool Has(ByteString digest) => contents.ContainsKey(digest);

    /// <summary>Returns the context without some files. Their contents can no longer be read either.</summary>
    public ContextSource Without(IReadOnlySet<string> paths)
    {
        var kept = files.Where(file => !paths.Contains(file.Path.ToStringUtf8())).ToList();
        var digests = kept.Select(file => file.Digest).ToHashSet();
        return new ContextSource(kept, contents.Where(each => digests.Contains(each.Key)).ToDictionary(), open);
    }

    /// <summary>Returns the content in parts. The last part can be empty.</summary>
    /// <exception cref="IOException">The file has become shorter since its digest was computed.</exception>
    /// <param name="skipped">The number of bytes at the start that are left out.</param>
    public IEnumerable<ContextData> Read(ByteString digest, long skipped = 0)
    {
        var place = contents[digest];
        using var file = open(place);
        skipped = skipped > 0 && skipped <= place.Length ? skipped : 0;
        var left = place.Length - skipped;
        do
        {
            var buffer = new byte[Math.Min(ChunkBytes, left)];
            var read = left == 0 ? 0 : RandomAccess.Read(file, buffer, place.Offset + place.Length - left);
            if (read == 0 && left > 0)
                throw new IOException(
                    $"{ContextPaths.Shown(place.Path)} became shorter during the build; build again");
            left -= read;
            yield return new ContextData
            {
                Digest = digest,
                Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, read)),
                IsLast = left == 0,
                Skipped = skipped,
            };
        }
        while (left > 0);
    }
}
