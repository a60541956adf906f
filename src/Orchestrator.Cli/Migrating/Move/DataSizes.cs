using Orchestrator.Cli.Migrating.Docker;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Finds out how much room the copies of data need.</summary>
internal sealed class DataSizes(DockerFleet fleet, DockerSurvey survey)
{
    private const int PieceBytes = 256 * 1024;

    /// <param name="mayRead">True if a directory that only Docker can read may be read whole to count it.</param>
    /// <returns>The sizes that are known, by the places of the data.</returns>
    public async Task<Dictionary<string, long>> MeasureAsync(
        IReadOnlyList<PlannedData> planned, bool mayRead, CancellationToken cancellation)
    {
        var sizes = new Dictionary<string, long>();
        foreach (var machine in survey.Machines)
        {
            string PathOf(PlannedData data) => machine.FindVolume(data.Source)?["Mountpoint"].Text ?? data.Source;
            var own = planned.Where(data => data.Machine == machine.Name).ToList();
            var measured = fleet.FilesOf(machine.Name).Questions.Measure(own.ConvertAll(PathOf));
            var volumes = new Lazy<Dictionary<string, long>>(() => AskDocker(machine));
            foreach (var data in own)
                if (measured.TryGetValue(PathOf(data), out var bytes)
                    || volumes.Value.TryGetValue(data.Source, out bytes))
                    sizes[data.Place] = bytes;
                else if (mayRead)
                    sizes[data.Place] = await CountAsync(data, cancellation);
        }
        return sizes;
    }

    private Dictionary<string, long> AskDocker(DockerMachine machine) =>
        fleet.HostOf(machine.Name).Try(HttpMethod.Get, "/system/df?type=volume").Answer["Volumes"].Items
            .Where(volume => volume["UsageData"]["Size"].Number >= 0).DistinctBy(volume => volume["Name"].Text)
            .ToDictionary(volume => volume["Name"].Text, volume => volume["UsageData"]["Size"].Number);

    private async Task<long> CountAsync(PlannedData data, CancellationToken cancellation)
    {
        var (bytes, buffer) = (0L, new byte[PieceBytes]);
        await fleet.FilesOf(data.Machine).CopyAsync(data.Source, async tar =>
        {
            while (await tar.ReadAsync(buffer, cancellation) is > 0 and var read)
                bytes += read;
        }, cancellation);
        return bytes;
    }
}
