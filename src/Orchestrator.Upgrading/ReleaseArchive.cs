using System.IO.Compression;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Upgrading;

/// <summary>Unpacks the archive of a release that <c>make package</c> has made.</summary>
public static class ReleaseArchive
{
    private const int EntriesMax = 10_000;
    private const long BytesMax = 4L << 30;

    // All users may read and run the files of a release. Special bits in the archive, such as setuid, are ignored.
    private const UnixFileMode ModeMost = (UnixFileMode)0b111_101_101;

    /// <summary>
    /// Unpacks the archive into an empty directory. The first directory in each path is left out, because its name
    /// contains the version.
    /// </summary>
    /// <exception cref="UpgradeException">The archive contains an entry that a release never has, such as a device or a
    /// path with "..".</exception>
    public static void Unpack(Stream archive, string directory)
    {
        try
        {
            using var unzipped = new GZipStream(archive, CompressionMode.Decompress);
            var reader = new TarReader(unzipped);
            var (entries, bytes) = (0, 0L);
            while (reader.Next() is { } entry)
            {
                if (++entries > EntriesMax || (bytes += entry.Size) > BytesMax)
                    throw new UpgradeException(
                        $"the archive is too large: at most {EntriesMax} files with {BytesMax >> 30} GiB are accepted");
                Unpack(entry, reader, directory);
            }
        }
        catch (Exception e) when (
            e is IOException or InvalidDataException or FormatException or ArgumentException or OverflowException
                or UnauthorizedAccessException)
        {
            throw new UpgradeException($"the archive cannot be unpacked: {e.Message}");
        }
    }

    private static void Unpack(TarEntry entry, TarReader reader, string directory)
    {
        var path = Path.Combine([directory, .. PartsOf(entry.DisplayName)]);
        if (entry.Kind == TarEntryKind.Directory)
        {
            Directory.CreateDirectory(path);
            return;
        }
        if (entry.Kind != TarEntryKind.Regular || entry.SparseMap is not null)
            throw new UpgradeException(
                $"\"{entry.DisplayName}\" in the archive is a {entry.Kind}; a release has only files and "
                + "directories");
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using var file = new FileStream(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew, Access = FileAccess.Write,
            UnixCreateMode = (UnixFileMode)entry.Mode & ModeMost,
        });
        while (reader.DataLeft > 0)
            file.Write(reader.ReadData());
    }

    private static IEnumerable<string> PartsOf(string name)
    {
        var parts = name.TrimEnd('/').Split('/');
        return parts.All(p => p is not ("" or "." or "..") && !p.Contains('\0', StringComparison.Ordinal))
            ? parts.Skip(1)
            : throw new UpgradeException($"\"{name}\" in the archive is no path inside of it");
    }
}
