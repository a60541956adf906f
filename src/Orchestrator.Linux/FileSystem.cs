using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Linux;

/// <summary>Options for opening a file. <see cref="ThisKernel.Bits(OpenFlags)"/> gives the kernel's value.</summary>
[Flags]
public enum OpenFlags
{
    ReadOnly = 0,
    WriteOnly = 1,
    ReadWrite = 2,
    Create = 0x40,
    Exclusive = 0x80,
    NoTerminal = 0x100,
    Truncate = 0x200,
    Append = 0x400,
    NonBlocking = 0x800,
    DataSync = 0x1000,
    Directory = 0x10000,
    NoFollow = 0x20000,
    CloseOnExec = 0x80000,
    Path = 0x200000,
}

/// <summary>
/// Options of the system call openat2. They restrict how the kernel resolves a path that an untrusted program may have
/// made.
/// </summary>
[Flags]
public enum ResolveFlags : ulong
{
    NoCrossDevice = 1,
    NoMagicLinks = 2,
    NoSymlinks = 4,
    Beneath = 8,
    InRoot = 16,
}

public enum FileKind : uint
{
    Fifo = 0x1000,
    CharacterDevice = 0x2000,
    Directory = 0x4000,
    BlockDevice = 0x6000,
    Regular = 0x8000,
    SymbolicLink = 0xA000,
    Socket = 0xC000,
}

public readonly record struct FileStatus(
    FileKind Kind, uint Permissions, uint Uid, uint Gid, ulong Size, ulong Inode, uint Links, ulong Device, ulong DeviceOfNode,
    long ModifiedSeconds, uint ModifiedNanoseconds, long ChangedSeconds, uint ChangedNanoseconds, ulong AllocatedBytes);

public readonly record struct FileSystemSpace(long MagicType, ulong TotalBytes, ulong FreeBytes, ulong AvailableBytes, ulong TotalFiles, ulong FreeFiles);

/// <summary>
/// File operations that .NET does not offer: owners, device nodes, links, times, and paths inside a root directory.
/// Unless a comment says otherwise, they do not follow a symbolic link at the end of a path.
/// </summary>
public static unsafe class FileSystem
{
    /// <summary>Means the current directory in calls that expect the descriptor of a directory (AT_FDCWD).</summary>
    public const int CurrentDirectory = -100;

    private const int SymlinkNoFollow = 0x100, RemoveDirectory = 0x200, EmptyPath = 0x1000;
    private const uint BasicStats = 0x7ff;
    private const int SmallFile = 4096;

    public static ulong DeviceNumber(uint major, uint minor) =>
        (minor & 0xff) | ((major & 0xfff) << 8) | ((ulong)(minor & ~0xffu) << 12) | ((ulong)(major & ~0xfffu) << 32);

    public static uint MajorOf(ulong device) => (uint)(((device >> 8) & 0xfff) | ((device >> 32) & ~0xfffUL));

    public static uint MinorOf(ulong device) => (uint)((device & 0xff) | ((device >> 12) & ~0xffUL));

    public static SafeFileHandle Open(string path, OpenFlags flags, uint mode = 0)
    {
        fixed (byte* p = Libc.Z(path))
            return new SafeFileHandle(Libc.Check(Libc.open(p, flags | OpenFlags.CloseOnExec, mode), $"open {path}"),
                true);
    }

    /// <summary>
    /// Opens a path by the system call openat2. By default, absolute paths and links are resolved inside
    /// <paramref name="directory"/> and cannot leave it.
    /// </summary>
    public static SafeFileHandle OpenInRoot(
        SafeHandle directory, string path, OpenFlags flags, uint mode = 0, ResolveFlags resolve = ResolveFlags.InRoot | ResolveFlags.NoMagicLinks) =>
        new(OpenInRoot((int)directory.DangerousGetHandle(), path, flags, mode, resolve), true);

    /// <summary>Opens a path inside <paramref name="directory"/>. Returns null if the path does not exist.</summary>
    public static SafeFileHandle? FindInRoot(SafeHandle directory, string path, OpenFlags flags)
    {
        fixed (byte* p = Libc.Z(path))
        {
            var fd = OpenInRoot(directory.Number(), p, flags, 0, ResolveFlags.InRoot | ResolveFlags.NoMagicLinks);
            return fd < 0 && Marshal.GetLastSystemError() is Errno.ENOENT or Errno.ENOTDIR ? null : new((int)Libc.Check(fd, $"open {path}"), true);
        }
    }

    public static int OpenInRoot(int directory, string path, OpenFlags flags, uint mode, ResolveFlags resolve)
    {
        fixed (byte* p = Libc.Z(path))
            return (int)Libc.Check(OpenInRoot(directory, p, flags, mode, resolve), $"open {path}");
    }

    private static nint OpenInRoot(int directory, byte* path, OpenFlags flags, uint mode, ResolveFlags resolve)
    {
        while (true)
        {
            var fd = Libc.openat2(directory, path, flags | OpenFlags.CloseOnExec, mode, resolve);
            // The error EAGAIN means that a file was renamed while the kernel resolved the path, so try again.
            if (fd >= 0 || Marshal.GetLastSystemError() != Errno.EAGAIN)
                return fd;
        }
    }

    public static void ChangeOwner(string path, uint uid, uint gid, int directory = CurrentDirectory)
    {
        fixed (byte* p = Libc.Z(path))
            Libc.Check(Libc.fchownat(directory, p, uid, gid, SymlinkNoFollow), $"chown {path}");
    }

    public static void ChangeOwner(SafeHandle file, uint uid, uint gid) =>
        Libc.Check(Libc.fchown((int)file.DangerousGetHandle(), uid, gid), "fchown");

    /// <summary>
    /// Sets the permissions, including the set-user-id, set-group-id and sticky bits. It follows a symbolic link,
    /// because links have no permissions in Linux.
    /// </summary>
    public static void ChangeMode(string path, uint mode, int directory = CurrentDirectory)
    {
        fixed (byte* p = Libc.Z(path))
            Libc.Check(Libc.fchmodat(directory, p, mode, 0), $"chmod {path}");
    }

    public static void MakeNode(string path, FileKind kind, uint permissions, ulong device = 0, int directory = CurrentDirectory)
    {
        fixed (byte* p = Libc.Z(path))
            Libc.Check(Libc.mknodat(directory, p, (uint)kind | permissions, device), $"mknod {path}");
    }

    public static void MakeDirectory(string path, uint mode, int directory = CurrentDirectory)
    {
        fixed (byte* p = Libc.Z(path))
            Libc.Check(Libc.mkdirat(directory, p, mode), $"mkdir {path}");
    }

    /// <summary>
    /// Makes a directory. It returns the error number instead of throwing, because exceptions are slow and callers
    /// expect some of these errors.
    /// </summary>
    /// <returns>0 after success, or else the error number.</returns>
    public static int TryMakeDirectory(string path, uint mode)
    {
        fixed (byte* p = Libc.Z(path))
            return Libc.mkdirat(CurrentDirectory, p, mode) == 0 ? 0 : Marshal.GetLastSystemError();
    }

    /// <summary>Removes an empty directory. It returns the error number instead of throwing, because exceptions are
    /// slow and callers expect some of these errors.</summary>
    /// <returns>0 after success, or else the error number.</returns>
    public static int TryRemoveDirectory(string path)
    {
        fixed (byte* p = Libc.Z(path))
            return Libc.unlinkat(CurrentDirectory, p, RemoveDirectory) == 0 ? 0 : Marshal.GetLastSystemError();
    }

    public static void MakeSymbolicLink(string target, string path, int directory = CurrentDirectory)
    {
        fixed (byte* t = Libc.Z(target), p = Libc.Z(path))
            Libc.Check(Libc.symlinkat(t, directory, p), $"symlink {path}");
    }

    public static void MakeHardLink(string from, string to, int fromDirectory = CurrentDirectory, int toDirectory = CurrentDirectory)
    {
        fixed (byte* f = Libc.Z(from), t = Libc.Z(to))
            Libc.Check(Libc.linkat(fromDirectory, f, toDirectory, t, 0), $"link {from} to {to}");
    }

    public static void Rename(string from, string to, int fromDirectory = CurrentDirectory, int toDirectory = CurrentDirectory)
    {
        fixed (byte* f = Libc.Z(from), t = Libc.Z(to))
            Libc.Check(Libc.renameat2(fromDirectory, f, toDirectory, t, 0), $"rename {from} to {to}");
    }

    /// <summary>Exchanges two files or directories in one step.</summary>
    public static void Exchange(string one, string other)
    {
        const int here = CurrentDirectory, exchange = 2;
        fixed (byte* f = Libc.Z(one), t = Libc.Z(other))
            Libc.Check(Libc.renameat2(here, f, here, t, exchange), $"exchange {one} and {other}");
    }

    /// <summary>Writes to a file of the kernel, such as a cgroup's, in one call.</summary>
    public static void WriteText(string path, string text)
    {
        using var file = Open(path, OpenFlags.WriteOnly);
        FileDescriptors.Write(file.Number(), text);
    }

    /// <summary>Writes a regular file, and replaces its content if it exists.</summary>
    public static void WriteAll(string path, ReadOnlySpan<byte> bytes)
    {
        using var file = Open(path, OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.Truncate, 0x1A4);
        FileDescriptors.Write(file.Number(), bytes);
    }

    /// <summary>
    /// Reads a small file completely. It does not use .NET's file API, which takes longer than the read itself for
    /// files in /proc.
    /// </summary>
    /// <exception cref="LinuxException">The file does not exist or cannot be read.</exception>
    public static byte[] ReadAll(string path)
    {
        using var file = Open(path, OpenFlags.ReadOnly);
        Span<byte> buffer = stackalloc byte[SmallFile];
        var length = 0;
        while (FileDescriptors.Read(file.Number(), buffer[length..]) is var count and > 0)
        {
            length += count;
            if (length < buffer.Length)
                continue;
            var larger = new byte[4 * length];
            buffer.CopyTo(larger);
            buffer = larger;
        }
        return buffer[..length].ToArray();
    }

    /// <inheritdoc cref="ReadAll"/>
    public static string ReadText(string path) => Encoding.UTF8.GetString(ReadAll(path));

    /// <summary>True if the path exists. A symbolic link at its end is not followed.</summary>
    public static bool Exists(string path)
    {
        StatX s;
        fixed (byte* p = Libc.Z(path))
            return Libc.statx(CurrentDirectory, p, SymlinkNoFollow, 0, &s) == 0;
    }

    /// <summary>
    /// Reads the beginning of a file without allocating memory. Returns the number of bytes, which is 0 if the file
    /// cannot be read.
    /// </summary>
    public static int ReadBeginning(string path, Span<byte> buffer)
    {
        try
        {
            using var file = Open(path, OpenFlags.ReadOnly);
            return Math.Max(0, FileDescriptors.Read(file.Number(), buffer));
        }
        catch (LinuxException)
        {
            return 0;
        }
    }

    /// <summary>Removes a file or an empty directory. Returns false if the path does not exist.</summary>
    public static bool Remove(string path, bool directoryNode = false, int directory = CurrentDirectory)
    {
        fixed (byte* p = Libc.Z(path))
        {
            if (Libc.unlinkat(directory, p, directoryNode ? RemoveDirectory : 0) == 0)
                return true;
            var error = Libc.Error($"remove {path}");
            return error.Errno == Errno.ENOENT ? false : throw error;
        }
    }

    public static void SetTimes(string path, long modifiedSeconds, long modifiedNanoseconds, int directory = CurrentDirectory)
    {
        var modified = new TimeSpec { Seconds = modifiedSeconds, Nanoseconds = modifiedNanoseconds };
        var times = stackalloc TimeSpec[2] { modified, modified };
        fixed (byte* p = Libc.Z(path))
            Libc.Check(Libc.utimensat(directory, p, times, SymlinkNoFollow), $"utimensat {path}");
    }

    /// <summary>Returns null if the path does not exist.</summary>
    public static FileStatus? Status(string path, int directory = CurrentDirectory)
    {
        StatX s;
        fixed (byte* p = Libc.Z(path))
        {
            if (Libc.statx(directory, p, SymlinkNoFollow | (path.Length == 0 ? EmptyPath : 0), BasicStats, &s) == 0)
                return FromStatX(s);
            var error = Libc.Error($"stat {path}");
            return error.Errno is Errno.ENOENT or Errno.ENOTDIR ? null : throw error;
        }
    }

    /// <summary>Returns the time at which a file was made, or null if its file system does not tell.</summary>
    public static DateTime? BirthOf(string path)
    {
        const uint birth = 0x800;
        StatX s;
        fixed (byte* p = Libc.Z(path))
            return Libc.statx(CurrentDirectory, p, SymlinkNoFollow, birth, &s) == 0 && (s.Mask & birth) != 0
                ? DateTime.UnixEpoch.AddSeconds(s.BirthSeconds).AddTicks(s.BirthNanoseconds / 100) : null;
    }

    public static FileStatus Status(SafeHandle file) => Status("", (int)file.DangerousGetHandle())!.Value;

    /// <summary>Returns the absolute path of a file without links.</summary>
    public static string RealPath(string path)
    {
        using var opened = Open(path, OpenFlags.Path);
        return new FileInfo($"/proc/self/fd/{opened.DangerousGetHandle()}").LinkTarget!;
    }

    public static FileSystemSpace Space(string path)
    {
        StatFs s;
        fixed (byte* p = Libc.Z(path))
            Libc.Check(Libc.statfs(p, &s), $"statfs {path}");
        var block = (ulong)s.BlockSize;
        return new FileSystemSpace(s.Type, s.Blocks * block, s.BlocksFree * block, s.BlocksAvailable * block, s.Files, s.FilesFree);
    }

    /// <summary>
    /// Locks an open file exclusively until it is closed. Returns false if another process has locked it. The lock is
    /// advisory: it does not prevent reads and writes.
    /// </summary>
    public static bool TryLock(SafeHandle file)
    {
        const int exclusive = 2, nonBlocking = 4;
        if (Libc.flock((int)file.DangerousGetHandle(), exclusive | nonBlocking) == 0)
            return true;
        var error = Libc.Error("flock");
        return error.Errno == Errno.EAGAIN ? false : throw error;
    }

    /// <summary>
    /// Waits for a shared advisory lock. Other shared locks are possible at the same time, but no exclusive lock.
    /// </summary>
    public static void LockShared(SafeHandle file) => Libc.Check(Libc.flock((int)file.DangerousGetHandle(), 1), "flock");

    /// <summary>Waits for an exclusive advisory lock.</summary>
    public static void Lock(SafeHandle file) => Libc.Check(Libc.flock((int)file.DangerousGetHandle(), 2), "flock");

    internal static FileStatus FromStatX(in StatX s) => new(
        (FileKind)(s.Mode & 0xF000u), s.Mode & 0xFFFu, s.Uid, s.Gid, s.Size, s.Inode, s.Links,
        DeviceNumber(s.OwnerMajor, s.OwnerMinor), DeviceNumber(s.DeviceMajor, s.DeviceMinor), s.ModifySeconds, s.ModifyNanoseconds, s.ChangeSeconds, s.ChangeNanoseconds, s.Blocks * 512);
}
