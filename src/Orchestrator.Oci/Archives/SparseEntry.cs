using System.Text;

namespace Orchestrator.Oci.Archives;

/// <summary>Gives a file with holes the form of GNU's sparse format 1.0.</summary>
internal static class SparseEntry
{
    /// <summary>Returns the entry as the archive has it, and the map with which its data begins.</summary>
    public static (TarEntry Stored, byte[] Map) Of(TarEntry entry, IReadOnlyList<(long Offset, long Length)> ranges)
    {
        // GNU tar takes the size of the file from the end of the last range.
        var lines = ranges.Append((Offset: entry.Size, Length: 0L)).Select(each => $"{each.Offset}\n{each.Length}\n");
        var text = Encoding.ASCII.GetBytes($"{ranges.Count + 1}\n{string.Concat(lines)}");
        byte[] map = [.. text, .. new byte[-text.Length & (TarReader.BlockSize - 1)]];
        var stored = entry with
        {
            // A reader that lacks the format must not put the map in the place of the file.
            Name = [.. "./GNUSparseFile.0/"u8, .. entry.Name.AsSpan(entry.Name.LastIndexOf((byte)'/') + 1)],
            Size = map.Length + ranges.Sum(each => each.Length),
            FurtherRecords =
            [
                .. entry.FurtherRecords, ("GNU.sparse.major", [(byte)'1']), ("GNU.sparse.minor", [(byte)'0']),
                ("GNU.sparse.name", entry.Name), ("GNU.sparse.realsize", Encoding.ASCII.GetBytes($"{entry.Size}")),
            ],
        };
        return (stored, map);
    }
}
