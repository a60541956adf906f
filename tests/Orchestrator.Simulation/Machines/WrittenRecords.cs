using System.Collections.Immutable;
using Orchestrator.Engine.Containers;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Machines;

/// <summary>Lets programs write records, and remembers those that the cluster owes to their clients.</summary>
internal sealed class WrittenRecords(SimulatedCluster cluster)
{
    private const int WriteMs = 400;

    private readonly Dictionary<string, List<DataRecord>> _owed = [];

    /// <summary>Whether a disk has lost its newest content, which the cluster cannot always notice at once.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Whether the cluster was restored from an earlier state.</summary>
    public bool IsRestored { get; private set; }

    public IEnumerable<string> Volumes => _owed.Keys;

    /// <summary>Returns the records that are acknowledged and not given up, the oldest first.</summary>
    public List<DataRecord> Owed(string volume) => _owed.GetValueOrDefault(volume) ?? (_owed[volume] = []);

    public void Write()
    {
        foreach (var machine in cluster.Machines)
            foreach (var container in machine.Running.Where(c => c.State == ContainerState.Running))
                foreach (var volume in SimulatedPool.AllVolumesOf(container.Assignment))
                    Write(machine.Pool, container, volume);
        cluster.Time.After(WriteMs, Write);
    }

    /// <summary>Notes that a person has agreed to continue the volume with only these records, on this node.</summary>
    public void Confirm(string volume, IEnumerable<DataRecord> records, string nodeId)
    {
        var kept = records.ToHashSet();
        var count = Owed(volume).RemoveAll(record => !kept.Contains(record));
        cluster.Trace.Write("u", $"gives up {count} records of {volume}");
        foreach (var container in cluster.Machines.Where(m => m.Name != nodeId).SelectMany(m => m.Containers.Values))
            container.IsAbandoned |= SimulatedPool.AllVolumesOf(container.Assignment).Contains(volume);
    }

    /// <summary>Gives up the records that a disk has taken with it, because nothing could keep them.</summary>
    public void NoteDamage()
    {
        IsDamaged = true;
        GiveUpUnknown();
    }

    public void NoteRestore()
    {
        IsRestored = true;
        GiveUpUnknown();
    }

    private void GiveUpUnknown()
    {
        foreach (var (volume, owed) in _owed.Where(_ => IsDamaged))
        {
            var left = cluster.Machines.SelectMany(machine => Findable(machine, volume)).ToHashSet();
            owed.RemoveAll(record => !left.Contains(record));
        }
    }

    // The cluster compares an owner only with the copies that it has sent in the epoch of the state.
    private ImmutableList<DataRecord> Findable(SimulatedMachine machine, string name)
    {
        var (volume, pool) = (cluster.Log.Newest.Volumes.GetValueOrDefault(name), machine.Pool);
        var files = volume?.On(machine.Name)?.LeftBehind == true ? null : pool.Files.GetValueOrDefault(name);
        return pool.Copies.GetValueOrDefault(name) is { Good.Position: not null } copy
            && volume?.Copies.Any(known => known.Standby?.Epoch == copy.Good.Epoch) == true
                ? [.. files?.Records ?? [], .. copy.Records]
                : files?.Records ?? [];
    }

    private void Write(SimulatedPool pool, SimulatedContainer container, string volume)
    {
        if (pool.Files.GetValueOrDefault(volume) is not { } files)
            return;
        var record = new DataRecord(cluster.Time.NowMs);
        pool.Files[volume] = files with { Records = files.Records.Add(record) };
        if (!container.IsAbandoned)
            Owed(volume).Add(record);
    }
}
