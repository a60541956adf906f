using System.Globalization;
using System.Text;

namespace Orchestrator.Execution;

/// <summary>
/// Reads and writes the file <c>format</c> of a data directory. It contains the format number of the other files, so
/// that an older release refuses them instead of misreading them. Without this file, the directory has format 1.
/// </summary>
public static class DirectoryFormat
{
    /// <summary>Checks that this release supports the directory's format, and records the newest one.</summary>
    /// <param name="directory">The data directory.</param>
    /// <param name="newest">The newest format that this release supports.</param>
    /// <exception cref="InvalidDataException">A newer release has used the directory.</exception>
    public static void Claim(string directory, int newest)
    {
        var path = Path.Combine(directory, "format");
        var present = File.Exists(path) ? Parse(path) : 0;
        if (present > newest)
            throw new InvalidDataException(
                $"{directory} has format {present}, and this release of orcd knows formats up to {newest}; install the "
                + "release that used the directory last, or a newer one");
        if (present < newest)
            TryWrite(path, newest);
    }

    private static int Parse(string path) =>
        int.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out var format) && format > 0
            ? format : throw new InvalidDataException($"{path} is damaged: expected the number of a format");

    private static void TryWrite(string path, int format)
    {
        try
        {
            AtomicFile.Write(path, Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{format}\n")));
        }
        catch (IOException)
        {
            // Ignore this error, because the program must also start with a full disk. The next start writes the file.
        }
    }
}
