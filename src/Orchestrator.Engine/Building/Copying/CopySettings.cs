using Orchestrator.Engine.Building.Sources;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Copying;

/// <summary>The attributes of copied files.</summary>
/// <param name="Owner">The value of `--chown`; null: the owner of the source.</param>
/// <param name="Mode">The value of `--chmod`; null: the permissions of the source.</param>
/// <param name="Now">The time for new directories, in seconds since 1970.</param>
internal sealed record CopySettings((uint Uid, uint Gid)? Owner, string? Mode, long Now)
{
    private const uint NewDirectoryMode = 0x1ED;

    public uint ModeOf(SourceFile source) =>
        Mode is null ? source.Mode : FileModeChange.Apply(Mode, source.Mode, source.Kind == FileKind.Directory);

    /// <summary>Describes a directory that exists neither in the sources nor in the image. Old versions of BuildKit
    /// give it 755, and new ones an octal `--chmod`. It gets both, so that the Dockerfiles of either work.</summary>
    public SourceFile NewDirectory => new()
    {
        Path = "",
        Kind = FileKind.Directory,
        Mode = NewDirectoryMode | (Mode is [>= '0' and <= '7', ..] ? FileModeChange.Apply(Mode, 0, true) : 0),
        ModifiedSeconds = Now,
    };
}
