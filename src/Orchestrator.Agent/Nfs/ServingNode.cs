using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Agent.Nfs;

/// <summary>Serves the shared volumes that the leader names. Each volume has a loop of its own, so that a slow start
/// delays the lease of no other. After a reboot nothing is served before an order, because a standby may have taken
/// over.</summary>
internal sealed class ServingNode(NfsParts parts, CancellationToken stopping)
{
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new Lock();
    private readonly HashSet<string> _followed = [], _closed = [];
    private readonly ConcurrentDictionary<string, string> _troubles = [];
    private Dictionary<string, ServedVolume>? _orders;
    private TaskCompletionSource _changed = NewSignal();

    public IEnumerable<string> Troubles => _troubles.Values;

    public void Recover()
    {
        lock (_lock)
            foreach (var serving in VolumeServing.Recover(parts).Where(each => _followed.Add(each.First.Name)))
                Task.Run(() => FollowAsync(serving.First.Name, serving)).Detach();
    }

    public void Apply(Assignments assignments)
    {
        if (!assignments.Whole && !assignments.ServedSet)
            return;
        lock (_lock)
        {
            _orders = assignments.Served.ToDictionary(order => order.Name);
            foreach (var name in _orders.Keys.Where(_followed.Add))
                Task.Run(() => FollowAsync(name, null)).Detach();
            Wake();
        }
    }

    /// <summary>Stops the servers of these volumes for good, because the machine shuts down.</summary>
    public void Close(IEnumerable<string> volumes)
    {
        lock (_lock)
        {
            _closed.UnionWith(volumes);
            Wake();
        }
    }

    public bool Serves(string volume) => parts.Engine.Served.Has(volume);

    private async Task FollowAsync(string name, VolumeServing? serving)
    {
        while (true)
        {
            var leaseFromMs = parts.LeaseFromMs(name);
            (bool IsKnown, ServedVolume? Order, Task Changed) next;
            lock (_lock)
            {
                var order = _closed.Contains(name) ? null : _orders?.GetValueOrDefault(name);
                next = (_orders is not null || _closed.Contains(name), order, _changed.Task);
                if (serving is null && order is null && _followed.Remove(name))
                    return;
            }
            serving ??= new VolumeServing(parts, next.Order!);
            if (!next.IsKnown)
                await TryAsync(name, () => Task.Run(() => serving.Extend(leaseFromMs)));
            else if (serving.First.Server.Equals(next.Order?.Server))
                await TryAsync(name, () => ServeAsync(serving, next.Order!, leaseFromMs));
            else if (await TryAsync(name, serving.StopAsync))
                serving = null;
            if (serving is not null)
                await Task.WhenAny(next.Changed, Task.Delay(Step, parts.Time, stopping));
            stopping.ThrowIfCancellationRequested();
        }
    }

    private async Task ServeAsync(VolumeServing serving, ServedVolume order, long leaseFromMs)
    {
        if (!serving.IsRunning && !order.IsDoubtful)
            await serving.StartAsync(order, stopping);
        if (serving.IsRunning)
            await serving.FollowAsync(order, leaseFromMs, stopping);
    }

    private async Task<bool> TryAsync(string name, Func<Task> step)
    {
        try
        {
            await step();
            _troubles.TryRemove(name, out _);
            return true;
        }
#pragma warning disable CA1031 // The loop must survive any failure, or the volume would never be served again.
        catch (Exception e) when (!stopping.IsCancellationRequested)
#pragma warning restore CA1031
        {
            var trouble = $"volume {name} cannot be served: {e.Message}";
            if (_troubles.GetValueOrDefault(name) != trouble)
                parts.Logger.LogWarning("{Trouble}", _troubles[name] = trouble);
            return false;
        }
    }

    private void Wake() => Interlocked.Exchange(ref _changed, NewSignal()).SetResult();

    private static TaskCompletionSource NewSignal() =>
        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
}
