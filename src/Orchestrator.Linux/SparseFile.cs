using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Linux;

/// <summary>Finds the data between the holes of a file.</summary>
public static class SparseFile
{
    private const int SeekData = 3, SeekHole = 4;

    /// <summary>Returns the ranges with data in ascending order. A file system without holes gives a single range.
    /// </summary>
    /// <param name="length">Later bytes are ignored, because a program may append some meanwhile.</param>
    /// <param name="rangeLimit">If the file has more ranges, the last one includes all remaining holes.</param>
    /// <exception cref="LinuxException">The file cannot be read.</exception>
    public static List<(long Offset, long Length)> FindData(SafeFileHandle file, long length, int rangeLimit)
    {
        var ranges = new List<(long Offset, long Length)>();
        for (var end = 0L; Seek(file, end, SeekData, length) is var start && start < length;)
        {
            end = ranges.Count == rangeLimit - 1 ? length : Seek(file, start, SeekHole, length);
            ranges.Add((start, end - start));
        }
        return ranges;
    }

    private static long Seek(SafeFileHandle file, long from, int kind, long length)
    {
        var found = Libc.lseek((int)file.DangerousGetHandle(), (nint)from, kind);
        if (found >= 0)
            return Math.Min(found, length);
        var error = Libc.Error("find the holes of a file");
        return error.Errno == Errno.ENXIO ? length : throw error;
    }
}
