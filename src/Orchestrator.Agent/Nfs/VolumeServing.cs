using Google.Protobuf;
using Orchestrator.Agent.Volumes;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Nfs;
using Orchestrator.Engine.Volumes;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Nfs;

/// <summary>Runs one NFS server of a shared volume, from its start to its end.</summary>
internal sealed class VolumeServing(NfsParts parts, ServedVolume first)
{
    private const string OrderFile = "order";

    private readonly ServedFiles _files = new ServedFiles(parts.Engine.Volumes, first.Name);
    private NfsServer? _server;
    private (bool HasLease, long FromMs)? _opened;
    private bool? _inPool;

    public ServedVolume First => first;

    public bool IsRunning => _server is not null;

    private string Id => NfsLinks.IdOf(first.Server);

    private string Folder => Path.Combine(parts.Directory, Id);

    /// <summary>Returns the servers from before a restart of the agent, also half-started ones.</summary>
    public static IEnumerable<VolumeServing> Recover(NfsParts parts) =>
        from folder in Directory.Exists(parts.Directory) ? Directory.GetDirectories(parts.Directory) : []
        where File.Exists(Path.Combine(folder, OrderFile))
        let order = ServedVolume.Parser.ParseFrom(File.ReadAllBytes(Path.Combine(folder, OrderFile)))
        select new VolumeServing(parts, order).Resume();

    public async Task StartAsync(ServedVolume order, CancellationToken cancellation)
    {
        await StopAsync();
        var image = order.Image is null ? null : await parts.Pull(order.Image, _ => { }, cancellation);
        Directory.CreateDirectory(Folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        AtomicFile.Write(Path.Combine(Folder, OrderFile), order.ToByteArray());
        var server = ServerIn(await parts.Links.JoinAsync(order.Server, order.Clients[0].IsEncrypted, cancellation));
        // The replicas of this node have ended with its reboot, so they claim nothing.
        var returning = order.Clients.Where(client => client.HasStarted && client.NodeNumber != parts.Links.NodeNumber);
        await Task.Run(() =>
        {
            var identities = new FileIdentities(parts.Engine.Volumes);
            var data = DescribeData(order);
            identities.Check(data, parts.Hostname);
            var source = _files.Provide(MountOf(order), image, order.Image?.User ?? "");
            identities.Write(data);
            server.Start(source, [.. returning.Select(client => client.ReplicaId)]);
        }, cancellation);
        _inPool = ContainerVolumes.InPool(order.Mount);
        parts.Engine.Served.Add(order.Name, _server = server);
    }

    /// <param name="leaseFromMs">Must have been read before the order, which may end the lease.</param>
    public async Task FollowAsync(ServedVolume order, long leaseFromMs, CancellationToken cancellation)
    {
        foreach (var isEncrypted in order.Clients.Select(client => client.IsEncrypted).Distinct())
            await parts.Links.JoinAsync(order.Server, isEncrypted, cancellation);
        _server!.Admit(order.Clients.Select(client => new NfsPeer(client.NodeNumber, client.IsEncrypted)).ToHashSet());
        if (ContainerVolumes.InPool(order.Mount) != _inPool)
            _files.Keep(_inPool = ContainerVolumes.InPool(order.Mount));
        Open(order.HasLease, leaseFromMs);
    }

    /// <summary>Follows only the lease, while the leader has given no order to a restarted agent.</summary>
    public void Extend(long leaseFromMs)
    {
        if (IsRunning && leaseFromMs > 0 && first.HasLease)
            Open(hasLease: true, leaseFromMs);
    }

    public async Task StopAsync()
    {
        await Task.Run((_server ?? ServerIn("")).Stop);
        parts.Engine.Served.Remove(first.Name);
        (_server, _opened) = (null, null);
        _files.Release();
        await parts.Links.LeaveAsync(Id);
        if (!Directory.Exists(Folder))
            return;
        File.Delete(Path.Combine(Folder, OrderFile));
        Directory.Delete(Folder);
    }

    private void Open(bool hasLease, long fromMs)
    {
        if (_opened == (hasLease, hasLease ? fromMs : 0))
            return;
        _server!.Open(!hasLease ? null : fromMs == 0 ? 0 : fromMs + SharedVolumeSpecs.LeaseMs - parts.Time.NowMs());
        _opened = (hasLease, hasLease ? fromMs : 0);
    }

    private VolumeServing Resume()
    {
        if (parts.Links.FindNetns(Id) is not { } netns || ServerIn(netns) is not { IsRunning: true } server)
            return this;
        server.Resume();
        _files.Keep(null);
        parts.Engine.Served.Add(first.Name, _server = server);
        return this;
    }

    private NfsServer ServerIn(string netns) => new NfsServer(Folder, netns, NfsLinks.PortOf(first.Server));

    private static VolumeMount MountOf(ServedVolume order) =>
        ContainerVolumes.Of(order.Name, order.Mount, order.Image is null ? order.Server.Arrival : null);

    private static Assignment DescribeData(ServedVolume order)
    {
        var data = new Assignment();
        if (order.Image is null)
            data.FoundVolumes[order.Name] = order.Server.Arrival;
        if (order.Identity is not null)
            data.Identities[order.Name] = order.Identity;
        return data;
    }
}
