using Orchestrator.Model.Backups;

namespace Orchestrator.Model.Planning;

/// <summary>Data that a restore must bring. The leader adds what it finds in the places of the backups.</summary>
/// <param name="Node">The node that gets the data. It is null only if there is a problem.</param>
/// <param name="Histories">The schedules whose backups may serve, in the order of preference.</param>
public sealed record PlannedVolume(DataCopy Data, Node? Node, IReadOnlyList<VolumeSchedule> Histories)
{
    public bool IsLost { get; init; }

    /// <summary>The reason why the data cannot be restored, or an empty text.</summary>
    public string Problem { get; init; } = "";

    public FoundBackup? Backup { get; init; }

    /// <summary>Volumes with the same text have backups that name each other, so they are useless apart.</summary>
    public string Set { get; init; } = "";

    /// <summary>The newest backup of a removed volume of this name, if the chosen one shows the present volume.
    /// </summary>
    public FoundBackup? Earlier { get; init; }

    /// <summary>True if a failure gives only a warning, because no lasting service needs the data.</summary>
    public bool MayFail => Data.Exemption == BackupGap.Preview || Data.IsUnused;
}
