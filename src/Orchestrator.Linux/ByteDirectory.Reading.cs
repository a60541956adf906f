using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Linux;

public sealed unsafe partial class ByteDirectory
{
    private const int PathBytesMax = 4096, AttributeBytesMax = 65536, UsualAttributeBytes = 512;

    /// <summary>Opens the directory to which a descriptor refers. The caller's descriptor remains open.</summary>
    public static ByteDirectory Open(SafeFileHandle directory) =>
        new(FileSystem.OpenInRoot(directory, ".", OpenFlags.Directory));

    /// <summary>
    /// Opens a regular file or directory for reading, if it belongs to this directory's file system. Returns null if it
    /// does not exist any more (ENOENT), has become a link (ELOOP), or has a mount on it (EXDEV).
    /// </summary>
    public SafeFileHandle? OpenOwn(ReadOnlySpan<byte> name, FileKind kind, out int errno)
    {
        var flags = OpenFlags.NoFollow | OpenFlags.NonBlocking | OpenFlags.CloseOnExec
            | (kind == FileKind.Directory ? OpenFlags.Directory : OpenFlags.ReadOnly);
        fixed (byte* n = Z(name))
        {
            var fd = Libc.openat2(Fd, n, flags, 0, ResolveFlags.NoCrossDevice);
            errno = fd < 0 ? Marshal.GetLastSystemError() : 0;
            if (fd >= 0)
                return new SafeFileHandle(fd, true);
            return errno is Errno.ENOENT or Errno.ELOOP or Errno.EXDEV or Errno.ENOTDIR
                ? null : throw Error("open", name);
        }
    }

    /// <summary>
    /// Opens a path below this directory for reading. No part of it may be a link, so it cannot lead elsewhere. Null if
    /// it does not exist any more.
    /// </summary>
    /// <param name="kind">A regular file or a directory.</param>
    public SafeFileHandle? Below(ReadOnlySpan<byte> path, FileKind kind)
    {
        var flags = OpenFlags.NonBlocking | OpenFlags.CloseOnExec
            | (kind == FileKind.Directory ? OpenFlags.Directory : 0);
        const ResolveFlags noLinks = ResolveFlags.Beneath | ResolveFlags.NoSymlinks | ResolveFlags.NoMagicLinks;
        fixed (byte* p = Z(path))
        {
            while (true)
            {
                var fd = Libc.openat2(Fd, p, flags, 0, noLinks);
                if (fd >= 0)
                    return new SafeFileHandle(fd, true);
                var errno = Marshal.GetLastSystemError();
                if (errno is Errno.ENOENT or Errno.ELOOP or Errno.ENOTDIR)
                    return null;
                // EAGAIN means that a file was renamed while the kernel resolved the path.
                if (errno != Errno.EAGAIN)
                    throw Error("open", path);
            }
        }
    }

    /// <summary>Returns the target of a symbolic link.</summary>
    public byte[] ReadLink(ReadOnlySpan<byte> name)
    {
        var target = new byte[PathBytesMax];
        fixed (byte* n = Z(name), t = target)
        {
            var length = Libc.readlinkat(Fd, n, t, target.Length);
            return length >= 0 ? target[..(int)length] : throw Error("read link", name);
        }
    }

    /// <summary>
    /// Lists the extended attributes of an entry. The list is empty if the file system does not support them.
    /// </summary>
    public IReadOnlyList<string> AttributeNames(ReadOnlySpan<byte> name)
    {
        // Trees have many files, and most of them have no attributes or only a few.
        Span<byte> list = stackalloc byte[UsualAttributeBytes];
        var path = Z(PathOf(name));
        while (true)
        {
            fixed (byte* p = path, l = list)
            {
                var length = Libc.llistxattr(p, l, (nuint)list.Length);
                if (length == 0)
                    return [];
                if (length > 0)
                    return Encoding.UTF8.GetString(list[..(int)length])
                        .Split('\0', StringSplitOptions.RemoveEmptyEntries);
                var errno = Marshal.GetLastSystemError();
                if (errno == Errno.EOPNOTSUPP)
                    return [];
                if (errno != Errno.ERANGE || list.Length == AttributeBytesMax)
                    throw Error("list xattrs of", name);
            }
            list = new byte[AttributeBytesMax];
        }
    }

    /// <summary>Returns the value of an extended attribute, or null if the entry does not have it.</summary>
    public byte[]? Attribute(ReadOnlySpan<byte> name, string attribute)
    {
        var value = new byte[AttributeBytesMax];
        fixed (byte* p = Z(PathOf(name)), a = Libc.Z(attribute), v = value)
        {
            var length = Libc.lgetxattr(p, a, v, (nuint)value.Length);
            if (length >= 0)
                return value[..(int)length];
            return Marshal.GetLastSystemError() is Errno.ENODATA or Errno.EOPNOTSUPP
                ? null : throw Error($"get xattr {attribute} of", name);
        }
    }

    private byte[] PathOf(ReadOnlySpan<byte> name) => [.. Encoding.ASCII.GetBytes($"/proc/self/fd/{Fd}/"), .. name];
}
