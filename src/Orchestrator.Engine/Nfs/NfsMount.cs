using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Nfs;

/// <summary>Mounts an <see cref="NfsServer"/> for one container. The mount has its own network namespace, so the
/// container cannot talk to the server, and its calls can be aborted without harm to other containers.</summary>
public sealed record NfsMount(string Target, string Netns, IPEndPoint Server)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>A hard mount waits for a lost server, and so loses no write. Without cached attributes, a change on
    /// another node is visible at once.</summary>
    public string Options => string.Create(
        CultureInfo.InvariantCulture, $"vers=4.2,proto=tcp,addr={Server.Address},port={Server.Port},hard,actimeo=0");

    // The kernel lists the path without links, and a look at the target itself could wait for the server.
    public bool IsMounted => Path.GetDirectoryName(Target) is var parent && Directory.Exists(parent)
        && Path.Combine(FileSystem.RealPath(parent), Path.GetFileName(Target)) is var real
        && Mounts.OfFileSystem("nfs4").Any(mount => mount.Path == real);

    public async Task<bool> IsAnsweredAsync(CancellationToken cancellation)
    {
        using var limit = new TimeLimit(ConnectTimeout, cancellation);
        try
        {
            using var socket = Namespaces.InNetwork(
                Netns, () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
            await socket.ConnectAsync(Server, limit.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }

    /// <param name="hostname">Identifies the client. Two clients under one name would not see each other's writes.
    /// </param>
    public Task MountAsync(string hostname) => OnOwnThreadAsync(() => Namespaces.InNetwork(Netns, hostname, () =>
    {
        Directory.CreateDirectory(Target);
        Mounts.Mount($"{Server.Address}:/", Target, "nfs4", MountFlags.NoDevices, Options);
        return true;
    }));

    /// <inheritdoc cref="Mounts.AbortCalls"/>
    public void AbortCalls()
    {
        try
        {
            if (IsMounted)
                Mounts.AbortCalls(Target);
        }
        catch (IOException)
        {
            // The container has ended meanwhile, and its mount is gone.
        }
    }

    /// <summary>The directory is free at once. The task ends when the server has been told, or has not answered.
    /// </summary>
    public static Task UnmountAsync(string target) => OnOwnThreadAsync(() => Mounts.Unmount(target));

    // A call that waits for a server must not take a thread of the pool.
    private static Task<bool> OnOwnThreadAsync(Func<bool> call) =>
        Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
