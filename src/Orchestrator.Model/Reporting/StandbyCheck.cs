namespace Orchestrator.Model.Reporting;

/// <summary>Limits what a node may report about its snapshots.</summary>
public static class StandbyCheck
{
    public const int VolumesMost = 1000, UnsentMost = 3, ArrivalsMost = 100;

    private const int BytesMost = 4096, NameMost = 255;

    public static StandbyReport Check(StandbyReport report) => new()
    {
        Obstacle = ShortText.Line(report.Obstacle, ShortText.MessageMost),
        Arrivals = { report.Arrivals.Take(ArrivalsMost).Where(name => name.Length <= NameMost && IsName(name)) },
        Displaced = { report.Displaced.Take(VolumesMost).Where(name => name.Length <= NameMost) },
        Recalled = { report.Recalled.Take(VolumesMost).Where(recall => recall.Volume.Length <= NameMost) },
        Volumes =
        {
            report.Volumes.Take(VolumesMost).DistinctBy(volume => volume.Name)
                .Select(volume => new PooledVolume(volume)
                {
                    Problem = ReportedWords.ProtectFileNames(volume.Problem),
                    FreshMs = Math.Max(0, volume.FreshMs),
                })
                .Where(volume => volume.CalculateSize() <= BytesMost
                    && volume.Unsent.Append(volume.Name).Append(volume.Snapshot).All(IsName)),
        },
    };

    private static bool IsName(string name) => name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-');
}
