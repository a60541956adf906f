using System.Security.Cryptography;
using Orchestrator.Execution;

namespace Orchestrator.Cli.Packages;

/// <summary>Keeps the downloaded files of the releases that were used last, with a directory for each.</summary>
internal sealed class ReleaseCache(string directory)
{
    private const int ReleasesMost = 2;

    /// <summary>Returns the path of a file with this digest. A missing or changed file is downloaded.</summary>
    public async Task<string> GetAsync(
        string version, string name, string digest, Func<Stream, Task> download, CancellationToken cancellation)
    {
        var path = Path.Combine(directory, version, name);
        try
        {
            if (!File.Exists(path) || !await HasDigestAsync(path, digest, cancellation))
                await SaveAsync(path, digest, download, cancellation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new RefusedException(
                $"{name} cannot be stored in {directory}: {e.Message}\n"
                + "free some space there, or set XDG_CACHE_HOME to another directory; nothing was installed");
        }
        RemoveOthers(version);
        return path;
    }

    private static async Task SaveAsync(
        string path, string digest, Func<Stream, Task> download, CancellationToken cancellation)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using var file = new AtomicFile(path, AtomicFile.Usual, $"{path}.{Guid.NewGuid():N}.part");
        await using (file.Content)
            await download(file.Content);
        if (!await HasDigestAsync(file.Draft, digest, cancellation))
            throw new RefusedException(
                $"{Path.GetFileName(path)} does not have its signed checksum, so it was cut or changed on its way; "
                + "nothing was installed");
        file.CommitUnflushed();
    }

    private static async Task<bool> HasDigestAsync(string path, string digest, CancellationToken cancellation)
    {
        await using var file = File.OpenRead(path);
        var found = Convert.ToHexString(await SHA256.HashDataAsync(file, cancellation));
        return found.Equals(digest, StringComparison.OrdinalIgnoreCase);
    }

    private void RemoveOthers(string version)
    {
        try
        {
            Directory.SetLastWriteTimeUtc(Path.Combine(directory, version), DateTime.UtcNow);
            var others = new DirectoryInfo(directory).GetDirectories().Where(release => release.Name != version);
            foreach (var old in others.OrderByDescending(release => release.LastWriteTimeUtc).Skip(ReleasesMost - 1))
                old.Delete(recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The files only take space, and the next command tries again.
        }
    }
}
