using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Agent.Docker;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Nfs;
using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Agent.Volumes;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Networks;
using Orchestrator.Engine.Volumes;
using Orchestrator.Execution;
using Orchestrator.Local;
using Orchestrator.Local.Health;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Oci;
using Orchestrator.Oci.Runtime;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.Replicas;

/// <summary>
/// Does the work on this machine for all replicas of the node. It manages their images, networks, containers and files.
/// The replicas' records are in <paramref name="directory"/>.
/// </summary>
internal sealed class ReplicaSurroundings(
    string directory, ContainerEngine engine, ImageStore images, DataPlane dataPlane, SecretFiles secrets,
    FileDeliveries deliveries, ObservedReports reports, ILogger logger)
    : IReplicaMachine, IDisposable
{
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ReleasePause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromMinutes(1);

    // Limits how many replicas do work on the machine at the same time, such as creating their containers. Pulls of
    // images are not limited, so a pull that hangs blocks no other replica.
    private readonly SemaphoreSlim _turns = new(8 + Environment.ProcessorCount);

    private readonly ConcurrentDictionary<string, ReplicaCpu> _cpus = new(StringComparer.Ordinal);
    private readonly FileIdentities _identities = new FileIdentities(engine.Volumes);

    public ContainerEngine Engine { get; } = engine;
    public NodeNetworks Networks => dataPlane.Networks;
    public SecretFiles Secrets { get; } = secrets;
    public FileDeliveries Files { get; } = deliveries;
    public BindPaths Paths { get; } = new(engine.Volumes.Paths, deliveries.Paths.IsUnchanged);
    public UnwrittenVolumes Unnamed { get; } =
        new UnwrittenVolumes(name => deliveries.Directories.IsUnchanged(name, 0), TimeProvider.System);
    public ILogger Logger { get; } = logger;
    public required NodeLease Lease { get; init; }
    public required TimeProvider Time { private get; init; }
    public required SidecarOwners Owners { get; init; }

    public required ServiceSockets Sockets { private get; init; }

    public required ReplicaMounts Shared { get; init; }

    public ReplicaEvents Events { get; } = new();

    /// <summary>The hostname of this node.</summary>
    public required string Hostname { get; init; }

    public IReadOnlyList<ReplicaRecord> Load()
    {
        Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return [.. Directory.EnumerateFiles(directory, "*.replica").Select(ReplicaRecord.Load).OfType<ReplicaRecord>()];
    }

    public IContainer? Find(string replicaId) => Engine.Find(replicaId);

    public Attachment? FindAttachment(string replicaId) => Networks.Find(replicaId);

    public IReadOnlyCollection<int>? ListOpenPorts(string replicaId) =>
        Networks.Find(replicaId) is { } attachment ? ListeningPorts.List(attachment.NetnsPath) : null;

    public void Report(string replicaId, Observed observed)
    {
        reports.Put(replicaId, observed);
        Events.Note(replicaId, observed);
    }

    /// <summary>
    /// Cleans up after an earlier agent. It removes the containers and addresses of replicas without a record. The
    /// anonymous volumes of all other replicas are kept, because later replicas of the same slots need the data.
    /// </summary>
    /// <param name="records">The records of all replicas.</param>
    /// <param name="isOthers">Returns whether the id belongs to a container that is not a replica and must be
    /// kept.</param>
    public async Task RecoverAsync(IReadOnlyList<ReplicaRecord> records, Func<string, bool> isOthers)
    {
        var known = records.Select(r => r.Assignment.ReplicaId).ToHashSet(StringComparer.Ordinal);
        foreach (var stray in Engine.Containers.Where(c => !known.Contains(c.Id) && !isOthers(c.Id)).ToList())
            await Engine.RemoveAsync(stray);
        foreach (var stray in Networks.Attachments.Select(a => a.ContainerId).ToList())
            if (NfsLinks.ReplicaOf(stray) is { } client)
                await (known.Contains(client) ? Task.CompletedTask : Shared.RemoveAsync(client));
            else if (!known.Contains(stray) && !isOthers(stray) && !NfsLinks.IsServer(stray))
                await Networks.DetachAsync(stray);
        Engine.Users.ReleaseOthers(id => known.Contains(id) || isOthers(id));
        // Begin with the newest replica. If several replicas of a slot, such as "web.1", have volumes, the slot keeps
        // those of the newest one.
        foreach (var replica in records.Select(r => r.Assignment)
            .OrderByDescending(r => Engine.Find(r.ReplicaId)?.Record.CreatedAtUnixMs))
            KeepVolumes(replica);
        foreach (var record in records)
            RecoverSocket(record.Assignment);
        // A file server may not answer, and must not delay the start of the agent.
        foreach (var replica in records.Select(r => r.Assignment).Where(r => r.Spec.Container.Mounts.Count > 0))
            if (Engine.Find(replica.ReplicaId) is { State: not ContainerState.Ended } container)
                Task.Run(() => Paths.Note(replica, container.Record.CreatedAtUnixMs)).Detach();
        foreach (var id in records.Select(record => record.Assignment.ReplicaId))
            Unnamed.Watch(id, Engine.Find(id)?.Record.Volumes ?? []);
    }

    /// <summary>Saves the record. A full disk is only logged, because this agent can continue without the file. Only a
    /// restarted agent needs it.</summary>
    public void Save(ReplicaRecord record)
    {
        try
        {
            record.Save(PathOf(record.Assignment.ReplicaId));
        }
        catch (IOException e)
        {
            Logger.LogWarning(
                "the state of replica {Id} cannot be written to the disk, so the agent may not know it after a "
                + "restart: {Message}",
                record.Assignment.ReplicaId, e.Message);
            if (ReplicaFacts.HasEndedUnstarted(record.Observed))
                TryDelete(PathOf(record.Assignment.ReplicaId));
        }
    }

    /// <summary>Deletes an outdated record that could not be replaced, for example because the disk is full. Without
    /// the record, a restarted agent does nothing for the replica until the servers assign it. If even the deletion
    /// fails, the error is ignored.</summary>
    private static void TryDelete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (IOException)
        {
        }
    }

    /// <summary>Gets the directory with the log of a replica, before its container is removed.</summary>
    public required Action<Assignment, string> KeepLog { private get; init; }

    public async Task RemoveAsync(string replicaId)
    {
        if (Engine.Find(replicaId) is { State: ContainerState.Ended })
            await Engine.LogDrivers.AwaitReadAsync(replicaId);
        if (Engine.Find(replicaId) is { } ended && File.Exists(PathOf(replicaId))
            && ReplicaRecord.Load(PathOf(replicaId)) is { } record)
            KeepLog(record.Assignment, Path.GetDirectoryName(ended.LogPath)!);
        if (Engine.Find(replicaId) is { } container)
            await Engine.RemoveAsync(container);
        dataPlane.Forget(replicaId);
        _cpus.TryRemove(replicaId, out _);
        Events.Note(replicaId, null);
        Paths.Forget(replicaId);
        Unnamed.Forget(replicaId);
        Files.Release(replicaId);
        File.Delete(PathOf(replicaId));
    }

    /// <summary>
    /// Renames the anonymous volumes of a replica, so that the next replica of its slot, such as "web.1", gets them.
    /// Agents of an earlier release created such volumes for one container only.
    /// </summary>
    private void KeepVolumes(Assignment replica)
    {
        if (Engine.Find(replica.ReplicaId) is not { Record.OwnVolumes.Count: > 0 } container || ContainerSetup.UnnamedVolume(replica, "/") is null)
            return;
        try
        {
            OwnVolumes.Keep(Engine, container, target => ContainerSetup.UnnamedVolume(replica, target)!);
        }
        catch (Exception e) when (e is IOException or System.Text.Json.JsonException or RuntimeConfigException)
        {
            Logger.LogWarning(
                "the unnamed volumes of replica {Id} cannot be kept, so the replica that replaces it begins with empty "
                + "ones: {Message}",
                replica.ReplicaId, e.Message);
        }
    }

    public async Task<IDisposable> TakeTurnAsync(CancellationToken cancellationToken)
    {
        await _turns.WaitAsync(cancellationToken);
        return new Turn(_turns);
    }

    /// <summary>Prepares a replica while the old one still runs.</summary>
    public async Task PullAsync(ImagePull spec, CancellationToken stop)
    {
        var image = await PullAsync(spec, _ => { }, stop);
        if (spec.Isolation == Isolation.None)
            return;
        IsolationPreflight.CheckUser(image, spec.User, spec.GroupAdd);
        IsolationPreflight.CheckPaths(Engine.Users, spec.Isolation.ForEngine(), spec.HostPaths);
    }

    public async Task<StoredImage> PullAsync(ImagePull spec, Action<string> report, CancellationToken cancellationToken)
    {
        Digest? digest = spec.ImageDigest.Length > 0 ? Digest.Parse(spec.ImageDigest) : null;
        if (spec.PullPolicy == "never")
        {
            var image = (digest is { } known ? images.Find(known) : null)
                ?? images.Find(ImageReference.Parse(spec.Image)) ?? throw new ContainerException(
                    $"image {spec.Image} is not on this node, and its pull policy is never; load or pull it on this "
                    + "node, or choose another policy");
            return await images.CompleteAsync(image, cancellationToken);
        }
        var progress = new PullReport(report, TimeProvider.System);
        return spec.ImageIsMade && digest is { } made
            ? await images.CopyAsync(ImageReference.Parse(spec.Image), made, progress, cancellationToken)
            : await images.PullAsync(
                ImageReference.Parse(spec.Image), digest, progress, cancellationToken, isForCluster: true);
    }

    public async Task<Attachment?> CreateAsync(
        Assignment replica, Action<string> report, CancellationToken cancellationToken)
    {
        var container = replica.Spec.Container;
        var pull = new ImagePull
        {
            Image = container.Image, ImageDigest = container.ImageDigest, PullPolicy = container.PullPolicy,
            ImageIsMade = replica.ImageIsMade,
        };
        var image = await PullAsync(pull, report, cancellationToken);
        var contents = await Secrets.FetchAsync(replica, report, cancellationToken);
        var files = Secrets.Make(replica, contents);
        var variables = Secrets.WriteVariables(replica, contents);
        replica = await Files.DeliverAsync(Paths.WithoutFleeting(replica), contents, cancellationToken);
        await Files.UpdateDirectoriesAsync(replica, contents, () => CheckData(replica), cancellationToken);
        var owners = await Owners.AwaitAsync(replica, report, cancellationToken);
        var joined = Owners.FindNetworkOwner(replica, owners);
        CheckEgress(replica.Spec, (joined?.Assignment ?? replica).Spec);
        Owners.ProvideIds(replica, owners);
        var attachment = joined is null ? await AttachAsync(replica, report, cancellationToken) : null;
        var options = joined is null ? ContainerSetup.Of(replica, image, attachment, files)
            : ContainerSetup.Of(InNetworkOf(joined.Assignment, replica), image, AttachmentOf(joined), files);
        await Shared.MountAsync(replica, report, cancellationToken);
        var mounts = options.Mounts.Select(mount => Reach(replica, mount)).ToList();
        options = options with { SecretVariables = variables, Mounts = mounts };
        await AwaitFilesAsync(replica, cancellationToken);
        using var turn = await TakeTurnAsync(cancellationToken);
        await Task.Run(() => Create(replica, Owners.Join(replica, owners, options)), cancellationToken);
        return attachment;
    }

    private ContainerMount Reach(Assignment replica, ContainerMount mount) =>
        mount is VolumeMount { Name: { } name } volume && replica.SharedVolumes.Any(client => client.Volume == name)
            ? volume with { MountedAt = Shared.PathOf(replica.ReplicaId, name) } : mount;

    public Task UnmountAsync(string replicaId) => Shared.UnmountAsync(replicaId);

    // A node reports the end of a replica before it has put the files aside.
    private async Task AwaitFilesAsync(Assignment replica, CancellationToken cancellationToken)
    {
        var began = Time.GetTimestamp();
        while (Engine.Find(replica.FilesOf) is { IsReleased: false } && Time.GetElapsedTime(began) < ReleaseTimeout)
            await Task.Delay(ReleasePause, Time, cancellationToken);
    }

    public bool Renews => true;

    public Task RenewAsync(string replicaId) => Engine.RenewAsync(Engine.Find(replicaId)!);

    public Task? FindEndOfOwner(string replicaId) => Owners.FindEndOfOwner(replicaId);

    // The rules belong to the interfaces of the replica that has made the network.
    private static void CheckEgress(ServiceSpec own, ServiceSpec owner)
    {
        if ((own.Egress ?? own.DemandedEgress) is not null && owner.NetworkMode == "host")
            throw new ContainerException("x-orc-egress cannot be combined with the host's network");
        if (!Equals(own.Egress, owner.Egress) || !Equals(own.DemandedEgress, owner.DemandedEgress))
            throw new OwnerGoneException("the replica whose network it joins has another x-orc-egress on this node");
    }

    private static Assignment InNetworkOf(Assignment owner, Assignment sidecar)
    {
        var joined = sidecar.Clone();
        joined.Spec.NetworkMode = owner.Spec.NetworkMode;
        joined.Spec.Container.ExtraHosts.Add(owner.Spec.Container.ExtraHosts);
        return joined;
    }

    private Attachment? AttachmentOf(ReplicaRunner owner) => owner.Assignment.Spec.NetworkMode == "host" ? null
        : Networks.Find(owner.Id) ?? throw new OwnerGoneException($"{owner.Assignment.Service} has ended");

    private void Create(Assignment replica, ContainerOptions options)
    {
        foreach (var volume in replica.SupersededVolumes)
            Engine.Volumes.SetAside(volume, "its replica has begun anew with an empty volume");
        CheckData(replica);
        var score = OomScores.Of(replica.Spec, Engine.UsualOomScore, Engine.MemoryBytes ?? MachineMemory.ReadBytes());
        options = options with { OomScoreAdj = score };
        ContainerMount Separate(ContainerMount mount) =>
            mount is BindMount bind && Files.IsCopy(bind.Source) ? Secrets.Copy(replica.ReplicaId, bind) : mount;
        if (options.Isolation != IsolationLevel.None)
            options = options with { Mounts = [.. options.Mounts.Select(Separate)] };
        var container = Engine.Create(Sockets.Provide(replica, options));
        if (Engine.Find(replica.FilesOf) is { } giver)
            KeptLayer.HandOver(giver, container);
        var created = container.Record;
        Paths.Note(replica, created.CreatedAtUnixMs);
        Unnamed.Watch(replica.ReplicaId, created.Volumes);
        _identities.Write(replica);
    }

    private void CheckData(Assignment replica)
    {
        Paths.Check(replica);
        _identities.Check(replica, Hostname);
    }

    public async Task StartAsync(Assignment replica, ContainerLease? lease, CancellationToken cancellationToken)
    {
        await Networks.AwaitRunningAsync(replica.ReplicaId, cancellationToken);
        await Engine.StartAsync(Engine.Find(replica.ReplicaId)!, lease);
        KeepVolumes(replica);
    }

    /// <returns>Null unless the replica runs, and its service has <c>x-orc-sleep</c>.</returns>
    public ReplicaCpu? FindCpu(Assignment replica) => dataPlane.FindEndpoint(replica.ServiceId)?.Sleep is not null
        && Engine.Find(replica.ReplicaId) is { State: ContainerState.Running } container
            ? _cpus.GetOrAdd(replica.ReplicaId, _ => new ReplicaCpu(Engine.CgroupOf(container).CpuNs)) : null;

    private async Task<Attachment?> AttachAsync(
        Assignment replica, Action<string> report, CancellationToken cancellationToken)
    {
        string Words(NetworkFullException e) => string.Create(CultureInfo.InvariantCulture,
            $"no address: network {e.NetworkId} is full on {Hostname} ({e.Addresses} of {e.Addresses})");
        try
        {
            return await AttachAsync(replica, e => report(Words(e)), cancellationToken);
        }
        catch (NetworkFullException e)
        {
            throw new InvalidOperationException(Words(e), e);
        }
    }

    /// <param name="replica">The replica.</param>
    /// <param name="report">Called while the replica waits for a free address in a full network.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Null if the replica uses the machine's network.</returns>
    private async Task<Attachment?> AttachAsync(
        Assignment replica, Action<NetworkFullException> report, CancellationToken cancellationToken)
    {
        if (replica.Spec.NetworkMode == "host")
            return null;
        // Reject the replica if a program of this machine listens on its port, because clients could not reach it. The
        // servers can then place it on a node where the port is free.
        if (dataPlane.Publisher.TakenPortOf(replica) is { } trouble)
            throw new ContainerException(trouble);
        var attachment = await dataPlane.Addresses.RunAsync(
            () => AttachOnceAsync(replica, cancellationToken), report, cancellationToken);
        await dataPlane.PublishOnNodeAsync(replica, attachment);
        return attachment;
    }

    private async Task<Attachment> AttachOnceAsync(Assignment replica, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        var (id, joins) = (replica.ReplicaId, ContainerSetup.Networks(replica));
        return await Networks.AttachAsync(id, joins, Engine.Users.Find(id)?.Path, cancellationToken);
    }

    /// <summary>Waits until a replica that gets no new connections has finished its open requests, at most for
    /// `x-orc-drain`. Without this key, it only waits for a moment, if other replicas get the traffic. Stopping the
    /// replica at once would reset connections that its program has not read yet. The recommended default of the key
    /// waits only for open requests.</summary>
    public async Task DrainAsync(Assignment replica, Func<bool> isUrgent, CancellationToken cancellationToken)
    {
        if (Engine.Find(replica.ReplicaId) is not { } container)
            return;
        var (id, (drainMs, isDefault)) = (replica.ReplicaId, replica.Spec.DrainOf());
        var (drain, moment) =
            (TimeSpan.FromMilliseconds(drainMs), dataPlane.IsServed(replica.ServiceId) ? s_moment : TimeSpan.Zero);
        var forAll = drainMs > 0 && !isDefault ? drain : moment;
        await dataPlane.Drainer.DrainAsync(id, forAll, container.Ended, isUrgent, cancellationToken);
        if (isDefault && Networks.Find(id) is { NetnsPath: var netns })
            await dataPlane.Drainer.DrainAsync(
                id, drain - moment, container.Ended, () => isUrgent() || !OpenRequests.AreIn(netns), cancellationToken);
    }

    // An init passes the signal on, and the node's kernel does not see the handlers in a sandbox.
    public Task<bool?> WatchStopAsync(Assignment replica, CancellationToken cancellation) =>
        replica.Spec.Container.Init ? Task.FromResult<bool?>(true)
        : replica.Spec.IsolationLevel() != Isolation.Sandbox && Engine.Find(replica.ReplicaId) is { } container
            ? SignalHandlers.WatchAsync(container, Time, cancellation) : Task.FromResult<bool?>(null);

    public bool HasProcesses(string replicaId)
    {
        if (Engine.Find(replicaId) is not { IsReleased: false } ended)
            return false;
        try
        {
            return Engine.CgroupOf(ended).Processes.Count > 0;
        }
        catch (IOException)
        {
            // The cgroup is being removed at this moment, so its processes cannot be counted. Return true, because the
            // next check will find that none is left.
            return true;
        }
    }

    public bool HasMetOwnLimit(string replicaId) =>
        Engine.Find(replicaId) is not { IsReleased: false } ended || Engine.CgroupOf(ended).HasMetMemoryLimit();

    public bool WritesToFileServer(Assignment replica) => Paths.HasFileServer(replica.ReplicaId);

    public IEnumerable<string> FindChangedFiles(Assignment replica) => Engine.Find(replica.ReplicaId) is { } ended
        ? Paths.FindChangedFiles(replica, ended.Record.CreatedAtUnixMs).Concat(Unnamed.FindWritten(replica.ReplicaId))
        : [];

    public async Task ReleaseAsync(Assignment replica)
    {
        // First remove the replica from the backends of its service, so that it gets no more requests.
        await dataPlane.EndOnNodeAsync(replica);
        if (Engine.Find(replica.ReplicaId) is { } container)
        {
            await container.StopAsync(TimeSpan.Zero);
            await Engine.ReleaseAsync(container, keepsFiles: replica.Ending?.KeepsFiles == true);
        }
        await dataPlane.DetachAsync(replica.ReplicaId);
        await Shared.RemoveAsync(replica.ReplicaId);
        Engine.Users.Release(replica.ReplicaId);
        Secrets.Remove(replica.ReplicaId);
        Sockets.Remove(replica.ReplicaId);
        Files.Release(replica.ReplicaId);
        Owners.Memory.Remove(replica.ReplicaId);
    }

    public Task<string?> RunHookAsync(string replicaId, Hook hook, CancellationToken cancellation) =>
        HookCommand.RunAsync(Engine, Engine.Find(replicaId)!, hook, Time, cancellation);

    public ProbePlan? ProbesOf(ContainerSpec spec) => ProbePlan.Of(spec, FindImageConfig(spec)?.Execution);

    public ImageConfig? FindImageConfig(ContainerSpec spec)
    {
        var image = Digest.TryParse(spec.ImageDigest, out var digest) ? images.Find(digest)
            : ImageReference.TryParse(spec.Image, out var reference, out _) ? images.Find(reference) : null;
        return image?.Config;
    }

    public IHealthProbe ProbeOf(Assignment replica, ProbeKind kind, HealthCheck check) => new MeteredProbe(
        check.Network is { } probe ? new NetworkProbe(probe, TargetOf(replica))
            : new CommandProbe(Engine, Engine.Find(replica.ReplicaId)!, check.Command, Logger),
        () => FindCpu(replica));

    private ProbeTarget TargetOf(Assignment replica)
    {
        if (SidecarLinks.OwnerIn(replica.Spec.NetworkMode) is not null)
            return new(IPAddress.Loopback, $"/proc/{Engine.Find(replica.ReplicaId)?.Record.Process?.Pid}/ns/net");
        var attachment = Networks.Find(replica.ReplicaId);
        if (replica.Spec.NetworkMode == "host" || attachment is null)
            return new ProbeTarget(IPAddress.Loopback);
        return attachment.Outward is { } address ? new ProbeTarget(address) : new ProbeTarget(IPAddress.Loopback, attachment.NetnsPath);
    }

    public void Dispose() => _turns.Dispose();

    private void RecoverSocket(Assignment replica)
    {
        try
        {
            Sockets.Recover(replica);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            Logger.LogWarning("replica {Id} has lost its Docker socket: {Message}", replica.ReplicaId, e.Message);
        }
    }

    private string PathOf(string replicaId) => Path.Combine(directory, replicaId + ".replica");

    private sealed class Turn(SemaphoreSlim turns) : IDisposable
    {
        public void Dispose() => turns.Release();
    }
}
