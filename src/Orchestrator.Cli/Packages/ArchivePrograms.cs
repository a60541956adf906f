using System.IO.Compression;
using Orchestrator.Model.Upgrading;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.Packages;

/// <summary>Looks at the programs in the archive of a release, because the name of a file proves nothing.</summary>
internal static class ArchivePrograms
{
    private const int EntriesMost = 10_000;
    private const long BytesMost = 4L << 30;

    /// <summary>Returns the architecture of the programs, or null if the archive has no compiled program.</summary>
    /// <exception cref="RefusedException">The archive is damaged, or mixes architectures.</exception>
    public static string? FindArchitecture(string archive)
    {
        try
        {
            return ReadArchitectures(archive).Distinct().ToList() switch
            {
                [] => null,
                [var only] => only,
                var several => throw new RefusedException(
                    $"{archive} has programs for {string.Join(" and ", several)}, so no machine can run all of them"),
            };
        }
        catch (Exception e) when (e is InvalidDataException or FormatException or OverflowException)
        {
            throw new RefusedException($"{archive} is damaged, or is not the archive of a release: {e.Message}");
        }
    }

    // The archive is read to its end, so that a cut one is noticed before any machine gets it.
    private static IEnumerable<string> ReadArchitectures(string archive)
    {
        using var unzipped = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress);
        var reader = new TarReader(unzipped);
        for (var entries = 1; reader.Next() is { } entry; entries++)
        {
            if (entries > EntriesMost || reader.DataLeft > BytesMost - reader.Position)
                throw new InvalidDataException($"it has more than {EntriesMost} files or {BytesMost >> 30} GiB");
            if (entry.DisplayName.Split('/') is [_, "bin", _] && ReadArchitecture(reader) is { } architecture)
                yield return architecture;
        }
    }

    private static string? ReadArchitecture(TarReader reader)
    {
        var start = new List<byte>();
        while (start.Count < ProgramArchitecture.HeaderBytes && reader.DataLeft > 0)
            start.AddRange(reader.ReadData(ProgramArchitecture.HeaderBytes - start.Count));
        return ProgramArchitecture.Of([.. start]);
    }
}
