using System.Globalization;
using Orchestrator.Linux;

namespace Orchestrator.Agent.Replicas;

/// <summary>
/// Mounts the /dev/shm of replicas that others join. It must be a mount of this machine, because a container cannot
/// take one from another container.
/// </summary>
internal sealed class SharedMemory(string directory)
{
    private const long UsualBytes = 64 << 20;

    public string PathOf(string replicaId) => Path.Combine(directory, replicaId);

    /// <param name="replicaId">The replica whose container is created next.</param>
    /// <param name="bytes">The size, or 0 for the usual one.</param>
    public string Create(string replicaId, long bytes)
    {
        Remove(replicaId);
        Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        Directory.CreateDirectory(PathOf(replicaId));
        var options = string.Create(CultureInfo.InvariantCulture, $"mode=1777,size={(bytes > 0 ? bytes : UsualBytes)}");
        Mounts.Mount("shm", PathOf(replicaId), "tmpfs", MountFlags.NoSetId | MountFlags.NoDevices, options);
        return PathOf(replicaId);
    }

    public void Remove(string replicaId)
    {
        if (!Directory.Exists(PathOf(replicaId)))
            return;
        Mounts.Unmount(PathOf(replicaId));
        Directory.Delete(PathOf(replicaId));
    }
}
