using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Oci;

namespace Orchestrator.Local;

/// <summary>Holds all containers of this machine that are not replicas, by name and id.</summary>
internal sealed partial class LocalTable(LocalSurroundings around) : IDisposable
{
    private const string Joined = "container:";

    private readonly Dictionary<string, LocalRunner> _runners = new(StringComparer.Ordinal);
    private readonly HashSet<string> _reserved = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _ports = new(1, 1);
    private readonly Lock _lock = new();

    public LocalSurroundings Around => around;

    public IReadOnlyList<LocalRunner> All
    {
        get
        {
            lock (_lock)
                return [.. _runners.Values];
        }
    }

    public bool Owns(string id)
    {
        lock (_lock)
            return _runners.ContainsKey(id);
    }

    /// <summary>Loads the records that earlier agents have saved. It does not touch the containers yet.</summary>
    public void Load()
    {
        lock (_lock)
            foreach (var record in around.Load())
                _runners.Add(record.Id, new LocalRunner(around, this, record));
    }

    /// <summary>Continues to manage the containers after the agent has restarted.</summary>
    public async Task RecoverAsync()
    {
        // The owners of namespaces come first, so that the others can wait for their restarts.
        foreach (var runner in All.OrderBy(JoinsOthers).ThenBy(each => each.Record.CreatedMs))
        {
            try
            {
                await runner.RecoverAsync();
            }
            catch (Exception e) when (e is ContainerException or IOException or InvalidOperationException or LocalRefusal)
            {
                around.Logger.LogError(
                    e, "the agent has restarted, but cannot manage container {Name} again", runner.Name);
            }
        }
        if (All.Count > 0)
            around.Logger.LogInformation("{Count} containers of this machine found", All.Count);
    }

    /// <summary>Finds a container by its name, its id, or a unique beginning of its id.</summary>
    public LocalRunner Find(string name)
    {
        var bare = name.TrimStart('/');
        lock (_lock)
        {
            if (_runners.TryGetValue(bare, out var exact) || (exact = _runners.Values.FirstOrDefault(r => r.Name == bare)) is not null)
                return exact;
            var begin = bare.Length > 0 ? _runners.Values.Where(r => r.Id.StartsWith(bare, StringComparison.Ordinal)).ToList() : [];
            return begin.Count switch
            {
                1 => begin[0],
                0 => throw LocalRefusal.NotFound(
                    $"there is no container \"{name}\" on this machine; `orc ps -a` lists them")
                    .Because(RefusalCause.MissingContainer, name),
                _ => throw LocalRefusal.Invalid(
                    $"the ids of {begin.Count} containers begin with \"{name}\"; use a longer part: "
                        + $"{string.Join(", ", begin.Select(r => $"{r.Id[..12]} ({r.Name})"))}"),
            };
        }
    }

    /// <param name="findReplica">Returns the replica that a name in <c>--volumes-from</c> means, or null.</param>
    public async Task<LocalRunner> CreateAsync(string name, LocalSpec spec, Func<string, NodeReplica?> findReplica)
    {
        var image = await around.Images.CompleteAsync(Image(spec.Container.Image), around.Stopping);
        var record = new LocalRecord
        {
            Id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32)),
            Spec = spec.Clone(),
            CreatedMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            ImageDigest = image.Digest.ToString(),
        };
        foreach (var from in spec.VolumesFrom)
            TakeVolumes(record.Spec.Container, from, findReplica);
        DeclareVolumes(record.Spec.Container, image);
        LocalChecks.Check(record.Spec);
        record.Spec.Network = around.DataPlane.Bridges.Resolve(spec.Network);
        foreach (var network in spec.MoreNetworks.Prepend(record.Spec.Network).Where(LocalNetworks.AreJoined))
        {
            LocalNetworks.Check(network, around.DataPlane);
            LocalNetworks.CheckAddress(network, spec.Endpoints.GetValueOrDefault(network), around.DataPlane);
        }
        record.Name = Reserve(name);
        try
        {
            return await CreateAsync(record, image);
        }
        finally
        {
            lock (_lock)
                _reserved.Remove(record.Name);
        }
    }

    public async Task RenameAsync(LocalRunner runner, string to)
    {
        var name = Reserve(to.Length > 0 ? to : throw LocalRefusal.Invalid("the new name is empty"));
        try
        {
            await runner.RenameAsync(name);
        }
        finally
        {
            lock (_lock)
                _reserved.Remove(name);
        }
    }

    public void Forget(LocalRunner runner)
    {
        lock (_lock)
            _runners.Remove(runner.Id);
    }

    /// <summary>
    /// Finds the processes of the containers that `--network` or `--pid` name by `container:NAME`. The named containers
    /// must run.
    /// </summary>
    public SharedNamespaces Shared(LocalRecord record)
    {
        var (network, pids) =
            (FindJoined(record.Spec.Network, "network"), FindJoined(record.Spec.Container.PidMode, "process table"));
        return new(network?.Pid ?? 0, pids?.Pid ?? 0)
        {
            NetworkOwner = network?.Record,
            Owners = [.. new[] { network?.Record.Id, pids?.Record.Id }.OfType<string>()],
            OwnerAttachment = network is { Record.Id: var id } ? around.DataPlane.Networks.Find(id) : null,
        };
    }

    /// <summary>Returns whether another container mounts an anonymous volume of this one.</summary>
    public bool OthersUseVolumesOf(LocalRunner runner, params IReadOnlyList<string> ignoredNames) =>
        All.Any(r => r != runner && !ignoredNames.Contains(r.Name) && r.Record.Spec.Container.Mounts.Any(
            m => m.Type == MountType.Volume && runner.Record.AnonymousVolumes.Contains(m.Source)));

    /// <summary>Waits for the restarts of the containers whose namespaces this one joins.</summary>
    public async Task AwaitOwnersAsync(LocalRunner runner, CancellationToken cancellation)
    {
        foreach (var owner in OwnersOf(runner.Record).Select(Find).Where(each => each != runner))
            await owner.UntilAsync(each => each.IsRunning || !each.WaitsToRestart, cancellation);
    }

    private static bool JoinsOthers(LocalRunner runner) => OwnersOf(runner.Record).Any();

    private static IEnumerable<string> OwnersOf(LocalRecord record) =>
        from mode in new[] { record.Spec.Network, record.Spec.Container.PidMode }
        where mode.StartsWith(Joined, StringComparison.Ordinal)
        select mode[Joined.Length..];

    private (LocalRecord Record, int Pid)? FindJoined(string mode, string what)
    {
        if (!mode.StartsWith(Joined, StringComparison.Ordinal))
            return null;
        var other = Find(mode[Joined.Length..]);
        return other.IsRunning && other.Container?.Record.Process is { } process ? (other.Record, process.Pid)
            : throw LocalRefusal.Conflict(
                $"container {other.Name} does not run, so its {what} cannot be joined; start it first")
                .Because(RefusalCause.NamespaceOwnerStopped, what);
    }

    // As in Docker, the container's own mounts have precedence over those at the same path from the other container.
    private void TakeVolumes(ContainerSpec spec, string from, Func<string, NodeReplica?> findReplica)
    {
        var (name, mode) = from.Split(':', 2) is [var n, var m] ? (n, m) : (from, "rw");
        if (mode is not ("ro" or "rw"))
            throw LocalRefusal.Invalid($"volumes-from \"{from}\": expected NAME, NAME:ro or NAME:rw");
        var mounts = findReplica(name) is { } replica ? SharedMounts.Of(replica) : SharedMounts.Of(Find(name).Record);
        foreach (var taken in mounts)
        {
            taken.ReadOnly |= mode == "ro";
            if (spec.Mounts.All(own => own.Target.TrimEnd('/') != taken.Target.TrimEnd('/')))
                spec.Mounts.Add(taken);
        }
    }

    /// <summary>Chooses a free port for each published port without a number. Containers take turns, because two at the
    /// same time could choose the same port.</summary>
    public async Task DecidePortsAsync(LocalRunner runner, Action<IReadOnlyList<PortSpec>> note)
    {
        await _ports.WaitAsync(around.Stopping);
        try
        {
            var decided = new List<PortSpec>();
            foreach (var port in runner.Record.Spec.Ports)
                decided.Add(await DecidePortAsync(runner, await ChooseInRangeAsync(runner, port, decided)));
            note(decided);
        }
        finally
        {
            _ports.Release();
        }
    }

    public void Dispose()
    {
        _ports.Dispose();
        foreach (var runner in All)
            runner.Dispose();
    }

    private async Task<LocalRunner> CreateAsync(LocalRecord record, StoredImage image)
    {
        var options = LocalSetup.Of(record, image, null);
        // Save the record first. If the agent ends during the creation, the next agent still knows that the container
        // is a local one, and no replica.
        around.Save(record);
        var runner = new LocalRunner(around, this, record);
        lock (_lock)
            _runners.Add(record.Id, runner);
        try
        {
            var container = await Task.Run(() => around.Engine.Create(options));
            record.AnonymousVolumes.AddRange(container.Record.OwnVolumes);
            record.Command.AddRange(ContainerProcess.Resolve(options, image.Config, "").Arguments);
            around.Save(record);
        }
        catch
        {
            Forget(runner);
            around.Forget(record.Id);
            runner.Dispose();
            throw;
        }
        runner.Tell("create");
        return runner;
    }

    private StoredImage Image(string name)
    {
        if (ImageNames.Find(around.Images, name) is { } found)
            return found;
        throw ImageReference.TryParse(name, out _, out var error) ? LocalRefusal.NotFound($"image {name} is not on this machine") : LocalRefusal.Invalid(error);
    }

    // Add the image's volumes to the spec, so that `orc inspect` lists them with the other mounts. Sort them, so that
    // their order is always the same.
    private static void DeclareVolumes(ContainerSpec spec, StoredImage image)
    {
        foreach (var target in image.Config.Volumes.Where(v => spec.Mounts.All(m => m.Target.TrimEnd('/') != v.TrimEnd('/'))).Order(StringComparer.Ordinal))
            spec.Mounts.Add(new MountSpec { Type = MountType.Volume, Target = target });
    }

    private string Reserve(string name)
    {
        lock (_lock)
        {
            var chosen = name.Length > 0 ? name.TrimStart('/') : RandomName.Choose(IsTaken);
            if (!NamePattern().IsMatch(chosen))
                throw LocalRefusal.Invalid(
                    $"name \"{name}\": expected a letter or digit, then letters, digits, _ . and -")
                    .Because(RefusalCause.BadContainerName, name);
            if (IsTaken(chosen))
                throw new LocalRefusal(
                    LocalRefusalKind.NameTaken,
                    $"the name \"{chosen}\" is taken by another container; remove or rename that one first");
            _reserved.Add(chosen);
            return chosen;
        }
    }

    private bool IsTaken(string name) => _reserved.Contains(name) || _runners.Values.Any(r => r.Name == name);

    // If no port of a range is free, the last one is returned, so that the refusal names its user.
    private async Task<PortSpec> ChooseInRangeAsync(LocalRunner runner, PortSpec range, List<PortSpec> own)
    {
        var port = new PortSpec(range) { PublishedLast = 0 };
        while (port.Published < range.PublishedLast && (own.Exists(other => Ports.Overlap(other, port))
            || IsPublished(runner, port)
            || !await around.IsFreeAsync(port.Protocol, Ports.AddressOf(port), port.Published)))
            port.Published++;
        return port;
    }

    private bool IsPublished(LocalRunner runner, PortSpec port) =>
        around.DataPlane.ClusterPorts.UserOf(port.Protocol, port.Published) is not null
        || around.DataPlane.IsPublished(port.Protocol, Ports.AddressOf(port), port.Published, runner.Id);

    private async Task<PortSpec> DecidePortAsync(LocalRunner runner, PortSpec port)
    {
        var (decided, cluster) = (port.Clone(), around.DataPlane.ClusterPorts);
        if (port.Published == 0)
            decided.Published = runner.Record.Ports.FirstOrDefault(p => p.Target == port.Target && p.Protocol == port.Protocol)?.Published ?? 0;
        bool IsTaken() => IsPublished(runner, decided);
        for (var attempt = 0; decided.Published == 0 || (port.Published == 0 && IsTaken()); attempt++)
            decided.Published = attempt < 100 ? await around.FreePortAsync(port.Protocol, Ports.AddressOf(port))
                : throw LocalRefusal.Conflict(
                    $"no free port was found on this machine for the container's port {port.Target}");
        var shown = $"port {(port.HostIp.Length > 0 ? port.HostIp + ":" : "")}{Ports.Name(decided)}";
        if (cluster.UserOf(port.Protocol, decided.Published) is { } user)
            throw LocalRefusal.Conflict($"{shown} cannot be published: {user}; publish another port")
                .Because(RefusalCause.PortInUse);
        if (IsTaken())
            throw new LocalRefusal(
                LocalRefusalKind.PortTaken,
                $"{shown} is published already, by a container or a service; publish another port");
        return await around.IsFreeAsync(port.Protocol, Ports.AddressOf(port), decided.Published) ? decided
            : throw LocalRefusal.Conflict(
                $"{shown} cannot be published: a program of this machine uses it, or the address is not this machine's")
                .Because(RefusalCause.PortInUse);
    }

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]*\z")]
    private static partial Regex NamePattern();
}
