namespace Orchestrator.Engine.Images.Layers;

/// <summary>The limits for a layer, because a small download can unpack to much more than the disk has.</summary>
public sealed record UnpackLimits
{
    /// <summary>The size of all files. Holes in sparse files do not count.</summary>
    public long BytesMax { get; init; } = 256L << 30;

    /// <summary>The number of files, directories and links.</summary>
    public int EntriesMax { get; init; } = 999_999;
}
