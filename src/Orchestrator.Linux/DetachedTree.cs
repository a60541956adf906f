using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux;

/// <summary>
/// Copies of mounts that are not attached to a path yet. Any process that has the descriptor of such a copy can attach
/// it, even in another mount namespace.
/// </summary>
public static unsafe class DetachedTree
{
    private const int Here = -100, EmptyPath = 0x1000, Recursive = 0x8000, Clone = 1, CloseOnExec = 0x80000;
    private const int AttributesSize = 32;
    private const ulong MapIds = 0x100000;

    public static SafeFileHandle Open(string path, bool recursive)
    {
        fixed (byte* p = Libc.Z(path))
            return new SafeFileHandle((int)Libc.Check(Libc.syscall(Syscall.open_tree, Here, (nint)p,
                Clone | CloseOnExec | (recursive ? Recursive : 0), 0, 0, 0), $"open_tree {path}"), true);
    }

    /// <summary>
    /// Shows the files of a mount with other owners, as the id maps of a user namespace define. So a container with its
    /// own user ids can use them, and the owners on the disk do not change. The process needs the capability
    /// CAP_SYS_ADMIN in the user namespace in which the file system was mounted.
    /// </summary>
    public static void Map(SafeHandle tree, SafeHandle userNamespace, bool recursive)
    {
        var attributes = stackalloc ulong[4] { MapIds, 0, 0, (ulong)userNamespace.DangerousGetHandle() };
        fixed (byte* empty = Libc.Z(""))
            Libc.Check(Libc.syscall(Syscall.mount_setattr, tree.DangerousGetHandle(), (nint)empty,
                EmptyPath | (recursive ? Recursive : 0), (nint)attributes, AttributesSize, 0), "map ids of a mount");
    }
}
