using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Layers;

/// <summary>Limits the times of files in a layer, so that a later build with the same input gives the same
/// digest.</summary>
internal static class FileTimes
{
    /// <summary>Replaces all later times of a directory and its files by the given one.</summary>
    public static void Limit(string directory, long latest)
    {
        using var root = ByteDirectory.Open(directory);
        LimitIn(root, latest);
        Limit(root, "."u8, latest);
    }

    private static void LimitIn(ByteDirectory directory, long latest)
    {
        foreach (var name in directory.List())
        {
            if (directory.Status(name) is { Kind: FileKind.Directory })
            {
                using var inner = directory.Enter(name, out _);
                if (inner is not null)
                    LimitIn(inner, latest);
            }
            Limit(directory, name, latest);
        }
    }

    private static void Limit(ByteDirectory directory, ReadOnlySpan<byte> name, long latest)
    {
        if (directory.Status(name) is { } status && status.ModifiedSeconds >= latest)
            directory.SetModifiedTime(name, latest, 0);
    }
}
