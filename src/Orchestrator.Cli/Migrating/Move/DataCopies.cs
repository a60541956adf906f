using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Cli.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Copies the volumes, directories and files of stacks that have stopped in Docker.</summary>
internal sealed class DataCopies(Session session, DockerFleet fleet, MigrationDirectory directory,
    MoveProgress progress)
{
    /// <param name="rules">The rules that have just allowed the move.</param>
    public async Task RunAsync(IReadOnlyList<MovingStack> stacks, MoveRules rules, CancellationToken cancellation)
    {
        var uses = stacks.SelectMany(stack => stack.Plan.Data.Select(data => (Stack: stack.Name, Data: data))).ToList();
        foreach (var (stack, data) in uses.Where(use => use.Data is { Copy: true, FileHash: not null }))
            RefreshFile(stack, data);
        foreach (var same in uses.Where(use => use.Data.GoesToNode).GroupBy(use => use.Data.Place))
        {
            var data = same.First().Data;
            if (rules.FindCopy(data) is null)
                await CopyAsync(
                    data, same.Select(use => use.Stack).Distinct().ToDictionary(s => s,
                        s => rules.FindInDocker(s)!.Activity),
                    cancellation);
            var made = await FindAsync(data, cancellation) ?? throw new RefusedException($"{data.Place} is gone again");
            progress.Copies[data.Place] = progress.Copies[data.Place] with { Arrival = made.Copy.Arrival };
            directory.Save(progress);
        }
    }

    private async Task CopyAsync(PlannedData data, Dictionary<string, string> activity, CancellationToken cancellation)
    {
        // The copies before this one may have taken hours.
        if (await FindAsync(data, cancellation) is not null)
            throw new RefusedException($"somebody has just made {data.Place}, which is never replaced");
        progress.Copies[data.Place] = new MadeCopy(activity, null);
        directory.Save(progress);
        var start = new SnapshotVolumeRequest { Name = data.Target, Node = data.Node };
        await fleet.FilesOf(data.Machine).CopyAsync(
            data.Source, tar => VolumeTransferCommands.RestoreAsync(session, start, tar, 0, cancellation),
                cancellation);
    }

    private async Task<ClusterVolume?> FindAsync(PlannedData data, CancellationToken cancellation) =>
        (await session.Api.ListVolumesAsync(new ListClusterVolumesRequest(), cancellationToken: cancellation)).Volumes
            .FirstOrDefault(volume => (volume.Name, volume.Hostname) == (data.Target, data.Node));

    // A container may have written to the file since the review, and the user may have edited the copy.
    private void RefreshFile(string stack, PlannedData data)
    {
        var (key, path) = ($"{stack}/{data.Target}", directory.PathOf(stack, data.Target));
        if (fleet.FilesOf(data.Machine).Read(data.Source) is not { Content: { } content } file)
            throw new RefusedException($"{data.Machine}: {data.Source} is gone or too large");
        var (before, now) = (progress.Files.GetValueOrDefault(key, data.FileHash!), DockerHost.Hash(content));
        if (now == before)
            return;
        if (File.Exists(path) && DockerHost.Hash(File.ReadAllBytes(path)) is var own && own != before && own != now)
            throw new RefusedException(
                $"both {path} and {data.Source} on {data.Machine} have changed; remove yours to get Docker's, or set "
                + $"its \"copy\" to false in {stack}/{MigrationPlan.FileName} to keep it");
        directory.Write(stack, data.Target, new StackFile(content, file.Mode));
        progress.Files[key] = now;
        directory.Save(progress);
    }
}
