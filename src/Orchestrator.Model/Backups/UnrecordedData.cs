using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Backups;

/// <summary>Lists what services write where the cluster keeps no record. No schedule saves it.</summary>
internal static class UnrecordedData
{
    public static IEnumerable<DataBackup> Of(ClusterState state) => (
        from service in state.Services.Values
        where service is { Removing: false, Run: null }
        from mount in service.Spec.Container.Mounts
        let gap = mount.ReadOnly ? BackupGap.None : GapOf(service, mount)
        let name = DataPaths.RecordOf(mount) ?? VolumeNames.Of(service.Stack, mount) ?? mount.Source
        where gap != BackupGap.None && name.Length > 0
        let why = mount.NoBackup ? BackupGap.LeftOut : gap
        select new DataBackup { Kind = SavedKind.Volume, Name = name, Stack = service.Stack, Gap = why }).Distinct();

    private static BackupGap GapOf(Service service, MountSpec mount) => mount.KindOf() switch
    {
        MountKind.Memory or MountKind.OfMachine => BackupGap.None,
        MountKind.Ephemeral => BackupGap.Ephemeral,
        MountKind.BlockDevice when service.Spec.Mode == ServiceMode.Global => BackupGap.Placeholder,
        _ => SharedData.NameOf(service.Stack, service.Spec, mount, 1) is null ? BackupGap.Placeholder : BackupGap.None,
    };
}
