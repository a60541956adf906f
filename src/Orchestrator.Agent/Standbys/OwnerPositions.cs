using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Agent.Standbys;

/// <summary>Counts the snapshots of the volumes that this node owns. The count is in the pool, so it goes back together
/// with the files if the disk is rolled back.</summary>
internal sealed class OwnerPositions(VolumeStore volumes)
{
    // An attribute is metadata, so the transaction of the next snapshot writes it without a flush of its own.
    private const string Attribute = "trusted.orchestrator.position";

    private const int RunLength = 8;

    private readonly ConcurrentDictionary<string, string> _committed =
        new ConcurrentDictionary<string, string>(StringComparer.Ordinal);

    public string Run { get; } = RandomNumberGenerator.GetHexString(RunLength, lowercase: true);

    /// <summary>Returns the position on the disk.</summary>
    public string Read(string volume) => volumes.Snapshots.DirectoryOf(volume) is var directory
        && Directory.Exists(directory) && ExtendedAttributes.Get(directory, Attribute) is { } bytes
            ? Encoding.UTF8.GetString(bytes) : "";

    /// <summary>Returns a position that no loss of power can take back, so that a standby may get it.</summary>
    public string Committed(string volume) => _committed.GetOrAdd(volume, ReadCommitted);

    /// <summary>Counts a snapshot that is about to be made.</summary>
    public void Advance(string volume)
    {
        var directory = volumes.Snapshots.DirectoryOf(volume);
        Committed(volume);
        volumes.Pool.EnsureSubvolume(directory);
        var position = SnapshotPositions.Advance(Read(volume), Run);
        ExtendedAttributes.Set(directory, Attribute, Encoding.UTF8.GetBytes(position));
    }

    /// <summary>Notes that the snapshot exists, with which the count has reached the disk.</summary>
    public void Commit(string volume) => _committed[volume] = Read(volume);

    /// <summary>Forgets a position, because the volume may have been made anew since.</summary>
    public void Forget(string volume) => _committed.TryRemove(volume, out _);

    private string ReadCommitted(string volume)
    {
        var position = Read(volume);
        volumes.Pool.Sync();
        return position;
    }
}
