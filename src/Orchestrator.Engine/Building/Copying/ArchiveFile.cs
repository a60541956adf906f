using Orchestrator.Engine.Images.Layers;
using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Building.Copying;

/// <summary>Unpacks the archives of ADD: tar files, plain or compressed by gzip, bzip2, xz or zstd. The content of a
/// file decides, not its name.</summary>
internal static class ArchiveFile
{
    private const int ReadBytes = 1 << 17;

    /// <param name="open">Opens the file.</param>
    /// <param name="directory">A new directory for the content.</param>
    /// <param name="cancellation">Stops the work.</param>
    /// <returns>The directories that the archive lists, or null if the file is no archive.</returns>
    /// <exception cref="BuildException">The archive is damaged.</exception>
    public static HashSet<string>? Unpack(Func<Stream> open, string directory, CancellationToken cancellation)
    {
        if (!IsArchive(open))
            return null;
        Directory.CreateDirectory(directory);
        try
        {
            using var plain = Decompress(open());
            var listed = LayerUnpacker.Unpack(new TarReader(plain), directory, new UnpackLimits(), cancellation);
            return [.. listed.Select(path => ByteName.FromBytes(path))];
        }
        catch (Exception e)
        {
            UnpackedLayers.Delete(directory);
            if (e is OperationCanceledException)
                throw;
            throw new BuildException($"the archive cannot be unpacked: {e.Message}", e);
        }
    }

    private static bool IsArchive(Func<Stream> open)
    {
        try
        {
            using var plain = Decompress(open());
            return new TarReader(plain).Next() is not null;
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            return false;
        }
    }

    private static Stream Decompress(Stream file) =>
        ArchiveCompression.Decompress(new BufferedStream(file, ReadBytes));
}
