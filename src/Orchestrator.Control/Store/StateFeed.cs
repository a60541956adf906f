using System.Runtime.CompilerServices;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Store;

/// <summary>
/// The newest state of this server, and a ring buffer of its latest changes. Only the code that applies log entries
/// writes to it. Readers never delay that code.
/// </summary>
/// <param name="capacity">The number of changes in the ring.</param>
/// <param name="operationsMax">The largest number of operations in all these changes, except for the newest one. This
/// limits the memory, because each operation keeps the objects that it replaced.</param>
internal sealed class StateFeed(int capacity, int operationsMax = 20_000)
{
    private readonly Lock _lock = new();
    private readonly StateChange?[] _ring = new StateChange?[capacity];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ClusterState _state = ClusterState.Empty;

    // Each change gets a number, from 0 on. The ring buffer has the changes with the numbers from _first to _next - 1.
    // _floor is the revision of the state before the first of them.
    private long _first;
    private long _next;
    private ulong _floor;
    private int _operations;

    public ClusterState State => _state;

    public void Publish(StateChange change)
    {
        lock (_lock)
        {
            _operations += Operations(change);
            while (_next - _first == capacity || (_next > _first && _operations > operationsMax))
                Drop();
            _ring[_next++ % capacity] = change;
            Set(change.State);
        }
    }

    /// <summary>
    /// Replaces the state by that of a snapshot. The changes in between are not known, so readers must start again from
    /// the new state.
    /// </summary>
    public void Reset(ClusterState state)
    {
        lock (_lock)
        {
            Array.Clear(_ring);
            _operations = 0;
            // Changes have consecutive numbers, and each reader remembers the number that it wants next. Skip one
            // number, so that _first is higher than all of these. Each reader then notices that it must start again
            // from the new state.
            _first = ++_next;
            _floor = state.Revision;
            Set(state);
        }
    }

    /// <summary>
    /// Returns the state at exactly this revision, or null if this server does not have it in memory.
    /// </summary>
    public ClusterState? StateAt(ulong revision)
    {
        lock (_lock)
        {
            var number = FirstAfter(revision) - 1;
            return number >= _first && At(number).Revision == revision ? At(number).State : null;
        }
    }

    public async Task<ClusterState> WaitForRevisionAfterAsync(ulong revision, CancellationToken cancellation)
    {
        while (true)
        {
            var changed = Changed;
            if (_state is var state && state.Revision > revision)
                return state;
            await changed.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    public async Task WaitForChangeAsync(ulong revision, TimeSpan longest, CancellationToken cancellation)
    {
        var changed = Changed;
        if (_state.Revision <= revision)
            await changed.WaitAsync(longest, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }

    public async IAsyncEnumerable<StateChange> WatchAsync(ulong fromRevision, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var next = Start(fromRevision);
        while (true)
        {
            var changed = Changed;
            while (NextChange(ref next) is { } change)
                if (change.Resync || change.Revision > fromRevision)
                    yield return change;
            await changed.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    private Task Changed
    {
        get
        {
            lock (_lock)
                return _changed.Task;
        }
    }

    private long Start(ulong fromRevision)
    {
        lock (_lock)
            return fromRevision < _floor ? -1 : FirstAfter(fromRevision);
    }

    /// <summary>
    /// Returns the change with this number, or null if it has not happened yet. Only recent changes are kept. If this
    /// one is already gone, the result has Resync set, and the reader must start again from the state.
    /// </summary>
    private StateChange? NextChange(ref long number)
    {
        lock (_lock)
        {
            if (number >= _first)
                return number < _next ? At(number++) : null;
            number = _next;
            return new(_state.Revision, _state, [], Resync: true);
        }
    }

    private void Drop()
    {
        var oldest = At(_first);
        _ring[_first++ % capacity] = null;
        (_floor, _operations) = (oldest.Revision, _operations - Operations(oldest));
    }

    private static int Operations(StateChange change) => change.Changes.Sum(c => c.Operations.Count);

    private void Set(ClusterState state)
    {
        _state = state;
        var changed = _changed;
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        changed.SetResult();
    }

    private StateChange At(long number) => _ring[number % capacity]!;

    private long FirstAfter(ulong revision)
    {
        var (low, high) = (_first, _next);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (At(middle).Revision > revision)
                high = middle;
            else
                low = middle + 1;
        }
        return low;
    }
}
