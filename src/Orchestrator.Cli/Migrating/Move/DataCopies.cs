using System.Security.Cryptography;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Cli.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Copies the volumes, directories and files of stacks that have stopped in Docker.</summary>
internal sealed class DataCopies(
    Session session, DockerFleet fleet, MigrationDirectory directory, MoveProgress progress)
{
    /// <param name="rules">The rules that have just allowed the move.</param>
    public async Task RunAsync(IReadOnlyList<MovingStack> stacks, MoveRules rules, CancellationToken cancellation)
    {
        var uses = stacks.SelectMany(stack => stack.Plan.Data.Select(data => (Stack: stack, Data: data))).ToList();
        foreach (var (stack, data) in uses.Where(use => use.Data is { Copy: true, FileHash: not null }))
            RefreshFile(stack.Name, data);
        foreach (var same in uses.Where(use => use.Data.GoesToNode).GroupBy(use => use.Data.Place))
        {
            var activity = same.Select(use => rules.FindInDocker(use.Stack)!).DistinctBy(stack => stack.Name)
                .ToDictionary(stack => stack.Name, stack => stack.Activity);
            var (stack, data) = same.First();
            var present = rules.FindCopy(data);
            if (present is null || !await IsFreshAsync(stack, data, present, cancellation))
                await CopyAsync(data, present, activity, cancellation);
        }
    }

    // Other programs than the stack's containers may have written since the copy, so only its content can tell.
    private async Task<bool> IsFreshAsync(
        MovingStack stack, PlannedData data, ClusterVolume present, CancellationToken cancellation)
    {
        var made = progress.Copies[data.Place];
        if (made.Hash is not null)
        {
            session.Error.WriteLine(Text.OneLine($"comparing {data.Source} with its earlier copy"));
            if (made.Hash == await ReadAsync(data, tar => tar.CopyToAsync(Stream.Null, cancellation), cancellation))
                return true;
        }
        return MoveRules.IsUsed(made, present)
            ? throw new RefusedException(Text.OneLine(MoveRules.DescribeOutdated(stack, data))) : false;
    }

    private async Task CopyAsync(
        PlannedData data, ClusterVolume? replaced, Dictionary<string, string> activity, CancellationToken cancellation)
    {
        // The copies before this one may have taken hours.
        if (await FindAsync(data, cancellation) is { } now
            && (now.Copy.Arrival != replaced?.Copy.Arrival || now.Copy.Users.Count > 0))
            throw new RefusedException($"somebody has just made or used {data.Place}, which is never replaced");
        progress.Copies[data.Place] = new MadeCopy(activity, null);
        directory.Save(progress);
        var start = new SnapshotVolumeRequest { Name = data.Target, Node = data.Node };
        var hash = await ReadAsync(
            data, tar => VolumeTransferCommands.RestoreAsync(session, start, tar, 0, cancellation), cancellation);
        var made = await FindAsync(data, cancellation) ?? throw new RefusedException($"{data.Place} is gone again");
        progress.Copies[data.Place] = new MadeCopy(activity, made.Copy.Arrival) { Hash = hash };
        directory.Save(progress);
    }

    /// <summary>Passes the tar of the data on, and returns its hash.</summary>
    private async Task<string> ReadAsync(PlannedData data, Func<Stream, Task> receive, CancellationToken cancellation)
    {
        using var sha = SHA256.Create();
        await fleet.FilesOf(data.Machine).CopyAsync(data.Source, async tar =>
        {
            await using var hashed = new CryptoStream(tar, sha, CryptoStreamMode.Read, leaveOpen: true);
            await receive(hashed);
        }, cancellation);
        return Convert.ToHexStringLower(sha.Hash!);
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
