using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Agent.Images;

/// <summary>A set of digests, each with the time of its last use, as empty files in a directory. Methods that change
/// the set return when the change is on the disk. Not thread-safe.</summary>
internal sealed class DigestFiles
{
    private readonly Dictionary<Digest, DateTimeOffset> _all = [];
    private readonly string _directory;

    public DigestFiles(string directory)
    {
        _directory = directory;
        DurableFile.MakeDirectory(directory);
        foreach (var file in new DirectoryInfo(directory).GetFiles())
            if (Digest.TryParse(file.Name.Replace('-', ':'), out var digest))
                _all[digest] = file.LastWriteTimeUtc;
    }

    public IReadOnlyDictionary<Digest, DateTimeOffset> All => _all;

    /// <summary>Adds digests, or sets the time of their last use.</summary>
    public void Use(IEnumerable<Digest> digests, DateTimeOffset now)
    {
        var isNew = false;
        foreach (var digest in digests)
        {
            isNew |= !_all.ContainsKey(digest);
            using (File.OpenHandle(PathOf(digest), FileMode.OpenOrCreate, FileAccess.Write))
            {
            }
            File.SetLastWriteTimeUtc(PathOf(digest), now.UtcDateTime);
        }
        if (isNew)
            DurableFile.FlushDirectory(_directory);
        foreach (var digest in digests)
            _all[digest] = now;
    }

    /// <returns>False if the set has none of the digests.</returns>
    public bool Remove(IReadOnlyCollection<Digest> digests)
    {
        List<Digest> known = [.. digests.Where(_all.ContainsKey)];
        if (known.Count == 0)
            return false;
        known.ForEach(d => File.Delete(PathOf(d)));
        DurableFile.FlushDirectory(_directory);
        known.ForEach(d => _all.Remove(d));
        return true;
    }

    private string PathOf(Digest digest) => Path.Combine(_directory, $"{digest.Algorithm}-{digest.Hex}");
}
