using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Agent.Standbys;

/// <summary>Deletes snapshots by their age, and earlier if the pool needs room. A snapshot with unsent data and the
/// last good copy of a standby always stay.</summary>
internal sealed class PoolCleaning(StandbyParts parts)
{
    private const long FreeOfChargeBytes = 4L << 30, MeasureMs = 60_000;
    private const int DataFactor = 3;

    private Dictionary<string, long> _spareSince = [];
    private (long Bytes, long AtMs) _data;

    /// <summary>The clones of previews that must go, because the pool is short of room and cannot grow.</summary>
    public IReadOnlyList<string> Displaced { get; private set; } = [];

    private SnapshotStore Snapshots => parts.Snapshots;

    public void Thin(StandbyOrders orders, IReadOnlyList<OwnedGroup> owned)
    {
        var nowMs = parts.Time.NowMs();
        _spareSince = orders.Spare.Keys.ToDictionary(name => name, name => _spareSince.GetValueOrDefault(name, nowMs));
        foreach (var order in orders.Owned.Concat(orders.Followed))
            foreach (var volume in order.Volumes)
                Thin(volume.Name, order.KeepMs, [.. owned.SelectMany(group => group.Bases), .. Kept(orders)]);
        foreach (var (volume, keepMs) in orders.Spare)
            if (nowMs - _spareSince[volume] > keepMs)
                DeleteSpare(volume);
            else
                Thin(volume, keepMs, [.. Kept(orders)]);
        foreach (var volume in Snapshots.Volumes)
            Snapshots.DeleteUnfinished(volume);
    }

    /// <summary>Deletes a few snapshots if room is short. The kernel frees it later, so the next call goes
    /// on.</summary>
    /// <param name="orders">The leader's orders.</param>
    /// <param name="owned">The groups whose next transfers need some snapshots.</param>
    /// <param name="wantedBytes">The room for copies that are known to fit. Other unfinished copies displace nothing.
    /// </param>
    public void MakeRoom(StandbyOrders orders, IReadOnlyList<OwnedGroup> owned, long wantedBytes)
    {
        var reserveBytes = parts.Volumes.Pool.ReserveBytes;
        var neededBytes = reserveBytes + Math.Max(reserveBytes, wantedBytes + wantedBytes / 8);
        var freeBytes = Snapshots.ConfirmFreeBytes(neededBytes);
        var isTight = freeBytes < neededBytes;
        Displaced = isTight ? FindDisplaced(neededBytes) : [];
        // The leader removes these previews, which may save the history of production.
        if (Displaced.Count > 0 && freeBytes >= reserveBytes)
            return;
        if (!isTight && !IsOverBudget(freeBytes - parts.Volumes.Pool.FreeBytes))
            return;
        HashSet<string> bases = [.. owned.SelectMany(group => group.Bases)];
        if (DeleteOldest([.. bases, .. Kept(orders)]) == 0 && isTight && DeleteOldest(bases) == 0
            && orders.Spare.Keys.Except(orders.Unknown).Sum(DeleteSpare) == 0 && freeBytes < reserveBytes)
            foreach (var group in owned)
                GiveUpBases(group);
        parts.Volumes.Pool.Sync();
    }

    private List<string> FindDisplaced(long neededBytes)
    {
        var clones = parts.Volumes.Names.Where(name => parts.Volumes.Find(name)?.StaysInPool == true).ToList();
        if (clones.Count > 0)
            parts.Volumes.Pool.Grow();
        return parts.Volumes.Pool.FreeBytes < neededBytes ? clones : [];
    }

    // The volumes of a group share the names of their snapshots, and return to them together.
    private static IEnumerable<string> Kept(StandbyOrders orders) => orders.Kept.Select(snapshot => snapshot.Name);

    private void Thin(string volume, long keepMs, HashSet<string> bases)
    {
        var all = Snapshots.List(volume);
        // The names are ahead of the clock after it has stepped back.
        var nowMs = all.Select(snapshot => snapshot.AtMs).Append(parts.Volumes.Clock.NowMs).Max();
        var regular = all.Where(snapshot => snapshot.Kind.Length == 0).ToList();
        var thinned = from pair in regular.Zip(regular.Skip(1))
                      where !SnapshotThinning.Stays(pair.First.AtMs, pair.Second.AtMs, nowMs, keepMs)
                      select pair.First;
        var expired = all.Where(snapshot => snapshot.Kind == PoolSnapshot.Replaced && nowMs - snapshot.AtMs > keepMs);
        Delete(volume, thinned.Concat(expired).Where(snapshot => !bases.Contains(snapshot.Name)));
    }

    // The volume with the most snapshots changes most often, so it has probably taken the room.
    private int DeleteOldest(HashSet<string> bases) =>
        (from volume in Snapshots.Volumes
         let old = Deletable(volume).SkipLast(1).Where(snapshot => !bases.Contains(snapshot.Name)).ToList()
         orderby old.Count descending
         select old.Where(snapshot => Snapshots.Delete(volume, snapshot.Name)).Take(1 + old.Count / 8).Count())
        .FirstOrDefault(deleted => deleted > 0);

    // The standby then needs a whole copy, but the service keeps its room.
    private void GiveUpBases(OwnedGroup group)
    {
        group.Abort();
        foreach (var volume in group.Names.Where(name => Directory.Exists(parts.Volumes.PathOf(name))))
            Delete(volume, Deletable(volume).Where(snapshot => !parts.Volumes.IsUnchanged(volume, snapshot.Name)));
    }

    // Only a leader can tell that the other copies still exist.
    private int DeleteSpare(string volume)
    {
        if (!parts.IsLed())
            return 0;
        parts.Volumes.Copies.Forget(volume);
        var deleted = Delete(volume, Deletable(volume));
        if (Snapshots.List(volume).Count == 0)
            Snapshots.DeleteAll(volume);
        return deleted;
    }

    private IEnumerable<PoolSnapshot> Deletable(string volume) =>
        Snapshots.List(volume).Where(snapshot => snapshot.Kind != PoolSnapshot.Unsent);

    private int Delete(string volume, IEnumerable<PoolSnapshot> snapshots) =>
        snapshots.Count(snapshot => Snapshots.Delete(volume, snapshot.Name));

    // A file that grows would otherwise fill the disk with the history of a small, busy volume.
    private bool IsOverBudget(long unfinishedBytes)
    {
        bool IsOver() => parts.Volumes.Pool.TakenBytes - unfinishedBytes > FreeOfChargeBytes + DataFactor * _data.Bytes;
        if (!IsOver() || parts.Time.NowMs() - _data.AtMs < MeasureMs)
            return false;
        _data.AtMs = parts.Time.NowMs();
        var copies = Snapshots.Volumes.Where(volume => !parts.Volumes.IsPooled(volume))
            .Select(volume => Directory.GetDirectories(Snapshots.DirectoryOf(volume)).Max(StringComparer.Ordinal));
        _data.Bytes = copies.OfType<string>().Append(parts.Volumes.Pool.LiveDirectory).Sum(FileTree.SizeBytes);
        return IsOver();
    }
}
