using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;

namespace Orchestrator.Linux;

[Flags]
public enum NamespaceKinds
{
    None = 0,
    Time = 0x80,
    Mount = 0x20000,
    Cgroup = 0x2000000,
    Uts = 0x4000000,
    Ipc = 0x8000000,
    User = 0x10000000,
    Pid = 0x20000000,
    Network = 0x40000000,
}

/// <summary>
/// Runs work in other namespaces. A thread belongs to its namespaces, and a thread of the pool must not remain in
/// another one. So the work gets its own thread, which then ends.
/// </summary>
public static unsafe class Namespaces
{
    public static void Unshare(NamespaceKinds kinds) => Libc.Check(Libc.unshare((int)kinds), $"unshare {kinds}");

    public static void Enter(SafeHandle ns, NamespaceKinds kinds) =>
        Libc.Check(Libc.setns((int)ns.DangerousGetHandle(), (int)kinds), $"setns {kinds}");

    /// <summary>
    /// Runs <paramref name="clone"/>, whose child process is created in the pid namespace of another process. During
    /// this time, this thread cannot start other threads, because all threads of a process must be in one pid
    /// namespace.
    /// </summary>
    public static T CloneInto<T>(SafeHandle process, Func<T> clone)
    {
        using var own = FileSystem.Open("/proc/thread-self/ns/pid", OpenFlags.ReadOnly);
        Enter(process, NamespaceKinds.Pid);
        try
        {
            return clone();
        }
        finally
        {
            Enter(own, NamespaceKinds.Pid);
        }
    }

    /// <summary>
    /// Runs <paramref name="work"/> in the network namespace whose file is at <paramref name="path"/>, for example
    /// /proc/PID/ns/net. Sockets that the work opens remain in that namespace.
    /// </summary>
    public static T InNetwork<T>(string path, Func<T> work) => OnOwnThread(() =>
    {
        using var ns = FileSystem.Open(path, OpenFlags.ReadOnly);
        Enter(ns, NamespaceKinds.Network);
        return work();
    });

    /// <summary>Does the same under a hostname that nothing else on the machine sees.</summary>
    public static T InNetwork<T>(string path, string hostname, Func<T> work) => InNetwork(path, () =>
    {
        Unshare(NamespaceKinds.Uts);
        var name = Libc.Z(hostname);
        fixed (byte* bytes = name)
            Libc.Check(Libc.sethostname(bytes, (nuint)(name.Length - 1)), "sethostname");
        return work();
    });

    /// <summary>Runs <paramref name="work"/> in a new, empty network namespace, which is removed afterwards.</summary>
    public static T InNewNetwork<T>(Func<T> work) => OnOwnThread(() =>
    {
        Unshare(NamespaceKinds.Network);
        return work();
    });

    /// <summary>
    /// Makes an empty network namespace and runs <paramref name="work"/> in it. The namespace is bind-mounted on the
    /// new file <paramref name="path"/>, so that it continues to exist without processes.
    /// </summary>
    public static T CreateNetwork<T>(string path, Func<T> work)
    {
        using (File.Open(path, FileMode.CreateNew))
        {
        }
        try
        {
            return OnOwnThread(() =>
            {
                Unshare(NamespaceKinds.Network);
                Mounts.Bind("/proc/thread-self/ns/net", path);
                return work();
            });
        }
        catch
        {
            File.Delete(path);
            throw;
        }
    }

    /// <summary>Makes an empty network namespace and bind-mounts it on the new file <paramref name="path"/>.</summary>
    public static void CreateNetwork(string path) => CreateNetwork(path, () => 0);

    /// <summary>
    /// Removes the bind mount of a network namespace and its file. The kernel removes the namespace with its last
    /// process and socket. A missing file is no error.
    /// </summary>
    public static void DeleteNetwork(string path)
    {
        if (!File.Exists(path))
            return;
        while (Mounts.Unmount(path))
        {
        }
        File.Delete(path);
    }

    /// <summary>Runs work whose mounts nobody else sees. They end with the work, also after a crash.</summary>
    public static T WithOwnMounts<T>(Func<T> work) => OnOwnThread(() =>
    {
        Unshare(NamespaceKinds.Mount);
        Mounts.Mount("none", "/", null, MountFlags.Private | MountFlags.Recursive);
        return work();
    });

    private static T OnOwnThread<T>(Func<T> work)
    {
        T result = default!;
        ExceptionDispatchInfo? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                result = work();
            }
#pragma warning disable CA1031 // The exception is thrown again on the caller's thread.
            catch (Exception e)
#pragma warning restore CA1031
            {
                failure = ExceptionDispatchInfo.Capture(e);
            }
        });
        thread.Start();
        thread.Join();
        failure?.Throw();
        return result;
    }
}
