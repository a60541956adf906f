using System.Globalization;

namespace Orchestrator.Control.Store.Members;

/// <summary>
/// Checks whether the disk has room for the log. The leader refuses changes before the disk is really full. So it can
/// still commit the changes that it has accepted, and elections still work.
/// </summary>
internal sealed class DiskRoom(string directory, Func<long> freeBytes, TimeProvider time)
{
    /// <summary>
    /// With less free space than this, the leader accepts no changes. With less than half of it, a follower accepts no
    /// entries.
    /// </summary>
    internal const long Least = 8 << 20;

    /// <summary>
    /// The free space at which changes are accepted again. It is larger than <see cref="Least"/>. Otherwise the server
    /// would accept and refuse changes in turn.
    /// </summary>
    internal const long Enough = 12 << 20;

    // Every change needs to know the free space. So it is read from the disk only once in this time.
    private static readonly TimeSpan s_keep = TimeSpan.FromMilliseconds(100);
    private readonly Lock _lock = new();
    private long _free = long.MaxValue;
    private long? _lookedAt;
    private bool _isFull;

    public static DiskRoom Of(string directory) => new(directory, () => new DriveInfo(directory).AvailableFreeSpace, TimeProvider.System);

    /// <summary>True while the free space is too small to accept changes.</summary>
    public bool IsFull
    {
        get
        {
            lock (_lock)
            {
                ReadFreeSpace();
                return _isFull;
            }
        }
    }

    /// <summary>True if a follower can accept entries of this size.</summary>
    public bool HasRoomFor(long bytes)
    {
        lock (_lock)
        {
            ReadFreeSpace();
            return _free - bytes >= Least / 2;
        }
    }

    /// <summary>The reason why changes are refused, as a sentence for people.</summary>
    public string Reason
    {
        get
        {
            lock (_lock)
                return string.Create(CultureInfo.InvariantCulture,
                    $"the disk is full: {_free / 1048576.0:0.0} MB are free in {directory}, and at least {Enough >> 20} MB are needed");
        }
    }

    private void ReadFreeSpace()
    {
        if (_lookedAt is { } at && time.GetElapsedTime(at) < s_keep)
            return;
        (_lookedAt, _free) = (time.GetTimestamp(), freeBytes());
        _isFull = _free < (_isFull ? Enough : Least);
    }
}
