using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Asks the nodes whether they would take the data, and have the devices. It changes nothing.</summary>
internal sealed class NodeChecks(Session session, MoveRules rules, CancellationToken cancellation)
{
    private readonly Dictionary<(string Node, string Path), bool> _lacks = [];

    public List<string> Obstacles { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <param name="mayRead">See <see cref="DataSizes.MeasureAsync"/>.</param>
    public async Task CheckDataAsync(IReadOnlyList<MovingStack> stacks, DataSizes measuring, bool mayRead)
    {
        // A copy from an interrupted move has its room, and is usually kept.
        List<PlannedData> planned =
        [
            .. stacks.SelectMany(stack => stack.Plan.Data)
                .Where(data => data.GoesToNode && rules.FindCopy(data) is null).DistinctBy(data => data.Place),
        ];
        var sizes = await measuring.MeasureAsync(planned, mayRead, cancellation);
        var needs = new List<(PlannedData Data, VolumePlace Place)>();
        foreach (var data in planned)
        {
            var (place, refusal) = await AskAsync(new SnapshotVolumeRequest { Name = data.Target, Node = data.Node });
            if (refusal is not null)
                Obstacles.Add(refusal);
            else if (place is null)
                Warnings.Add($"{data.Node} does not tell how much room it has");
            else if (sizes.ContainsKey(data.Place))
                needs.Add((data, place));
            else
                Warnings.Add($"your user cannot measure {data.Source}, so the move reads it once before the stop");
        }
        Obstacles.AddRange(
            from disk in needs.GroupBy(need => (need.Data.Node, need.Place.Disk))
            let needed = disk.Sum(need => sizes[need.Data.Place])
            let free = disk.Min(need => need.Place.FreeBytes)
            where needed > free
            select $"{disk.Key.Node} has {Amount.Bytes(free)} of free space, but needs {Amount.Bytes(needed)} for "
                + $"{string.Join(", ", disk.Select(need => need.Data.Target))}; make room, or choose another node");
    }

    public async Task CheckPathsAsync(MovingStack stack, ServiceSpec service)
    {
        var mounted = service.Container.Mounts.Where(mount => mount.Type == MountType.Bind)
            .Select(mount => DataPaths.Normalize(mount.Source))
            .Where(path => !DataPaths.MayHoldData(path) && !MovingStack.IsSocket(path));
        var devices = service.Container.Devices.Select(device => device.Source).Where(DataPaths.IsPath).ToList();
        foreach (var path in devices.Union(mounted))
            foreach (var node in rules.FindCandidates(stack, service))
                if (await LacksAsync(node.Hostname, path))
                    (devices.Contains(path) ? Obstacles : Warnings).Add(
                        $"stack {stack.Name}: service {service.Name} may run on {node.Hostname}, which lacks "
                        + $"{(devices.Contains(path) ? "the device " : "")}{path}; provide it, add a constraint, or "
                        + "remove it from the compose file");
    }

    private async Task<bool> LacksAsync(string node, string path)
    {
        if (_lacks.TryGetValue((node, path), out var known))
            return known;
        var (place, _) = await AskAsync(new SnapshotVolumeRequest { Name = path, Node = node, OnlyLocates = true });
        if (place is null)
            Warnings.Add($"{node} does not tell whether it has {path}");
        return _lacks[(node, path)] = place is { Exists: false };
    }

    private async Task<(VolumePlace? Place, string? Refusal)> AskAsync(SnapshotVolumeRequest start)
    {
        start.OnlyChecks = true;
        try
        {
            using var call = session.Api.RestoreVolume(cancellationToken: cancellation);
            await call.RequestStream.WriteAsync(new RestoreVolumeRequest { Start = start }, cancellation);
            await call.RequestStream.CompleteAsync();
            var last = await call.ResponseStream.ReadAllAsync(cancellation).LastOrDefaultAsync(cancellation);
            return (last?.Place, null);
        }
        catch (RpcException e) when (MoveForecast.IsRefusal(e))
        {
            return (null, e.Status.Detail);
        }
    }
}
