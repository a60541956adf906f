using Orchestrator.Model.Backups;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Rehearsals;

/// <summary>Tells which files of a stack its rehearsal can get.</summary>
public sealed class RehearsalSource
{
    private readonly ClusterState _state;
    private readonly Func<DataCopy, bool>? _hasBackup;

    /// <param name="hasBackup">Null if the rehearsal gets a copy of the present files.</param>
    public RehearsalSource(ClusterState state, string stack, Func<DataCopy, bool>? hasBackup = null) =>
        (_state, _hasBackup, Stack, Data) = (state, hasBackup, stack, DataOf(state, stack));

    public string Stack { get; }

    private List<DataCopy> Data { get; }

    /// <summary>Returns the data of a stack that its services mount.</summary>
    public static List<DataCopy> DataOf(ClusterState state, string stack, SavedData? saved = null) =>
        [.. (saved ?? new SavedData(state)).Copies.Where(data => !data.IsUnused && OwnData.IsOf(state, data, stack))];

    /// <summary>Returns the copy that the slot has written, or else any other one.</summary>
    public DataCopy? Find(PreviewVolume wanted) => Data.Where(data => data.Volume.Name == wanted.Source)
        .MinBy(data => (_hasBackup?.Invoke(data) == false, !data.Copy.IsOf(wanted.SourceServiceId, wanted.SourceSlot)));

    /// <summary>Returns the data that has the files of a volume or a path, perhaps among others.</summary>
    internal DataCopy? FindAround(string name) =>
        Data.Find(data => data.Volume.Name == name)
        ?? Data.Find(data => DataPaths.IsPath(name) && DataPaths.IsPath(data.Volume.Name)
            && DataPaths.IsWithin(name, data.Volume.Name));

    /// <param name="isDatabase">A release needs these files even if backups do without them.</param>
    internal bool Has(string name, bool isDatabase = false) => _hasBackup is null
        ? _state.Volumes.GetValueOrDefault(name)?.Copies.Any(CopyPlan.HasData) == true
            && FindAround(name) is { } around && (isDatabase || around.Exemption == BackupGap.None)
        : Data.Exists(data => data.Volume.Name == name && _hasBackup(data));

    /// <summary>Returns why a mount of this name can become no volume, or null.</summary>
    internal string? FindObstacle(string name)
    {
        var copies = _state.Volumes.GetValueOrDefault(name)?.Copies ?? [];
        if (DataPaths.IsPath(name) && copies.Any(c => c.Kind is PathKind.PathChangedFile or PathKind.PathUnchangedFile))
            return $"{name} is a single file";
        return _hasBackup is not null && FindAround(name) is { } outer && outer.Volume.Name != name && _hasBackup(outer)
            ? $"the backups have {name} only as a part of {outer.Volume.Name}" : null;
    }
}
