using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Images.Layers;

/// <summary>Writes the regular files of a layer.</summary>
internal static class LayerFile
{
    private const int HoleBytesMin = 4096;

    /// <returns>False if the name is taken.</returns>
    public static bool TryMake(ByteDirectory parent, byte[] name, TarEntry entry, TarReader tar)
    {
        using var file = parent.TryCreateFile(name);
        if (file is null)
            return false;
        if (entry.SparseMap is { } map)
            WriteSparse(file, entry, map, tar);
        else if (WriteData(file, tar, 0, entry.Size))
            ByteDirectory.SetSize(file, entry.Size);
        return true;
    }

    private static void WriteSparse(
        SafeFileHandle file, TarEntry entry, IReadOnlyList<(long Offset, long Length)> map, TarReader tar)
    {
        foreach (var (offset, length) in map)
            WriteData(file, tar, offset, length);
        ByteDirectory.SetSize(file, entry.Size);
    }

    /// <summary>Writes data, but leaves holes instead of long runs of zeros. This saves disk space, because most layers
    /// contain sparse files with all of their zeros.</summary>
    /// <returns>True if there are holes. The caller must then set the size, because the file may end in a
    /// hole.</returns>
    private static bool WriteData(SafeFileHandle file, TarReader tar, long offset, long length)
    {
        var hasHoles = false;
        for (var end = offset + length; offset < end;)
        {
            var piece = tar.ReadData(end - offset);
            if (piece.Length < HoleBytesMin || piece.ContainsAnyExcept((byte)0))
                ByteDirectory.Write(file, piece, offset);
            else
                hasHoles = true;
            offset += piece.Length;
        }
        return hasHoles;
    }
}
