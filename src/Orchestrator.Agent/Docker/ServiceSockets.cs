using System.Collections.Concurrent;
using Orchestrator.DockerApi.Wire;
using Orchestrator.DockerSpecs;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Docker;

/// <summary>Gives each replica that mounts docker.sock a socket of its own.</summary>
/// <remarks>A restarted agent cannot listen on the old file again. So the first socket is a shared mount, and the
/// container has a slave of it. The agent mounts its new socket on top, and the kernel passes that on.</remarks>
internal sealed class ServiceSockets(
    string runDirectory, SocketListeners listeners, Func<Assignment, ReplicaRights> rightsOf) : IDisposable
{
    public const string RootFileName = "docker.sock";
    private const string First = "0", Local = "local containers";
    private const uint EveryUser = 0x1B6, OwnerOnly = 0x180, OwnerAndGroup = 0x1b0;
    private const int ClientsMost = 256;
    private readonly ConcurrentDictionary<string, IDisposable> _open = [];
    private readonly Lock _local = new Lock();

    /// <summary>The group that may use the sockets with root's rights.</summary>
    public uint? Group { private get; init; }

    public string OpenToGroup(string socket)
    {
        if (Group is not { } group)
            return socket;
        FileSystem.ChangeOwner(socket, 0, group);
        FileSystem.ChangeMode(socket, OwnerAndGroup);
        return socket;
    }

    /// <summary>Returns the options with the replica's own socket in the place of Docker's.</summary>
    public ContainerOptions Provide(Assignment replica, ContainerOptions options)
    {
        if (options.Mounts.OfType<BindMount>().Where(IsReplaced).ToList() is not [_, ..] replaced)
            return options;
        Remove(replica.ReplicaId);
        var path = Listen(replica);
        ContainerMount Replace(ContainerMount mount) => mount is BindMount bind && replaced.Contains(bind)
            ? WithSocket(bind, path) : mount;
        return options with { Mounts = [.. options.Mounts.Select(Replace)] };
    }

    /// <summary>Does the same for a container of this machine. All of them share one socket with root's rights.
    /// </summary>
    public ContainerOptions ProvideToLocal(ContainerOptions options)
    {
        // After a reboot, containers start before the agent's socket exists.
        bool IsOwn(BindMount bind) => IsReplaced(bind) || (Path.GetFileName(bind.Source) == RootFileName
            && Path.GetDirectoryName(bind.Source) is { } directory && Directory.Exists(directory)
            && FileSystem.RealPath(directory) == FileSystem.RealPath(runDirectory));
        if (!options.Mounts.OfType<BindMount>().Any(IsOwn))
            return options;
        var path = ListenForLocal();
        ContainerMount Replace(ContainerMount mount) =>
            mount is BindMount bind && IsOwn(bind) ? WithSocket(bind, path) : mount;
        return options with { Mounts = [.. options.Mounts.Select(Replace)] };
    }

    public void RecoverLocal()
    {
        if (Directory.Exists(DirectoryOf(Local)))
            ListenForLocal();
    }

    public void Recover(Assignment replica)
    {
        if (Directory.Exists(DirectoryOf(replica.ReplicaId)))
            Listen(replica);
    }

    public void Remove(string replicaId)
    {
        if (_open.TryRemove(replicaId, out var listener))
            listener.Dispose();
        if (DirectoryOf(replicaId) is var directory && !Directory.Exists(directory))
            return;
        Mounts.Unmount(directory);
        Directory.Delete(directory, recursive: true);
    }

    public void Dispose() => _open.Values.ToList().ForEach(listener => listener.Dispose());

    private static BindMount WithSocket(BindMount bind, string path) =>
        bind with { Source = path, Propagation = "rslave", Owners = BindOwners.Foreign };

    // The socket of a real Docker stays, because the service was written to use that one.
    private bool IsReplaced(BindMount mount) =>
        DataPaths.Normalize(mount.Source) is "/var/run/docker.sock" or "/run/docker.sock"
        && new FileInfo(mount.Source) is var file
        && (!file.Exists || Path.GetFileName(file.LinkTarget) == RootFileName && IsOurs(file));

    private bool IsOurs(FileInfo link) =>
        FileSystem.RealPath(Path.GetDirectoryName(link.ResolveLinkTarget(true)!.FullName)!) == FileSystem.RealPath(
            runDirectory);

    private string ListenForLocal()
    {
        lock (_local)
            return _open.ContainsKey(Local) ? Path.Combine(DirectoryOf(Local), First)
                : OpenToGroup(Listen(Local, OwnerOnly, () => Task.FromResult(SocketRights.Root)));
    }

    private string Listen(Assignment replica) => Listen(replica.ReplicaId, EveryUser, rightsOf(replica).FindAsync);

    private string Listen(string owner, uint mode, Func<Task<SocketRights>> rights)
    {
        var directory = DirectoryOf(owner);
        var first = Path.Combine(directory, First);
        if (!File.Exists(first))
            CreatePrivate(directory);
        var path = Path.Combine(directory, $"{Directory.GetFiles(directory).Count(file => !Path.HasExtension(file))}");
        _open[owner] = listeners.Listen(path, mode, ClientsMost, rights);
        Mounts.Bind(path, first);
        Mounts.Mount("none", first, null, MountFlags.Shared);
        return first;
    }

    private static void CreatePrivate(string directory)
    {
        Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        Mounts.Mount("tmpfs", directory, "tmpfs", MountFlags.None, "mode=700,size=4k");
        Mounts.Mount("none", directory, null, MountFlags.Private);
    }

    // The path of a socket must be short.
    private string DirectoryOf(string replicaId) =>
        Path.Combine(runDirectory, "docker", SwarmNames.IdOf("task", replicaId)[..12]);
}
