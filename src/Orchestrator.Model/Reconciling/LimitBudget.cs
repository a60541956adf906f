namespace Orchestrator.Model.Reconciling;

/// <summary>Decides how many slots of a service may change their limits at once.</summary>
/// <param name="parallelism">The number of slots that an update may replace at once.</param>
internal sealed class LimitBudget(int parallelism)
{
    /// <summary>The slots without a stable replica.</summary>
    public HashSet<int> Down { get; } = [];

    /// <summary>Those of <see cref="Down"/> in which a rollout has failed. They do not hold up its earlier version,
    /// which would otherwise stay weaker for as long as the pause lasts.</summary>
    public HashSet<int> Failed { get; } = [];

    /// <summary>The slots in which a replica with the new limits is on its way.</summary>
    public HashSet<int> Begun { get; } = [];

    public bool MayBegin(int slot, bool isCurrent) => AreFew(DownFor(isCurrent).Union(Begun), slot);

    public bool MayStop(int slot, bool isCurrent) => AreFew(DownFor(isCurrent), slot);

    private IEnumerable<int> DownFor(bool isCurrent) => Down.Where(slot => isCurrent || !Failed.Contains(slot));

    private bool AreFew(IEnumerable<int> slots, int own) =>
        parallelism == int.MaxValue || !slots.Where(slot => slot != own).Skip(parallelism - 1).Any();
}
