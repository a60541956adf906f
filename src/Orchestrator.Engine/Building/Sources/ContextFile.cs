using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Sources;

/// <summary>A file of a build context, as the caller describes it.</summary>
/// <param name="Path">The path in the context, as bytes.</param>
/// <param name="Mode">The type and the permissions, as in st_mode.</param>
/// <param name="Content">The digest of a regular file's content; null for other files.</param>
/// <param name="Link">The target of a symbolic link.</param>
public sealed record ContextFile(
    ReadOnlyMemory<byte> Path, uint Mode, long Size, Digest? Content, ReadOnlyMemory<byte> Link)
{
    public long ModifiedNanoseconds { get; init; }

    public IReadOnlyList<(string Name, byte[] Value)> Attributes { get; init; } = [];

    // The files belong to root, as in Docker. The user ids of the caller's machine could belong to other users in the
    // image.
    internal SourceFile ToSource()
    {
        var seconds = (long)Math.Floor(ModifiedNanoseconds / 1e9m);
        return new SourceFile
        {
            Path = ByteName.FromBytes(Path.Span),
            Kind = (FileKind)(Mode & 0xF000),
            Mode = Mode & 0xFFF,
            Size = Size,
            Content = Content,
            Link = ByteName.FromBytes(Link.Span),
            ModifiedSeconds = seconds,
            ModifiedNanoseconds = (uint)(ModifiedNanoseconds - (seconds * 1_000_000_000)),
            Attributes = [.. Attributes.Where(a => ExtendedAttributes.IsContent(a.Name))],
        };
    }
}
