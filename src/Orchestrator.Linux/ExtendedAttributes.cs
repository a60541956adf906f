using System.Text;

namespace Orchestrator.Linux;

/// <summary>
/// Reads and writes extended attributes of a path. It does not follow a symbolic link at the end of the path.
/// </summary>
public static unsafe class ExtendedAttributes
{
    /// <summary>Returns whether an attribute belongs to the content of a file, and is copied with it. All others belong
    /// to this machine, such as the labels of SELinux and the marks of overlayfs.</summary>
    public static bool IsContent(string name) => name.StartsWith("user.", StringComparison.Ordinal)
        || name is "security.capability" or "system.posix_acl_access" or "system.posix_acl_default";

    public static void Set(string path, string name, ReadOnlySpan<byte> value)
    {
        fixed (byte* p = Libc.Z(path), n = Libc.Z(name), v = value)
            Libc.Check(Libc.lsetxattr(p, n, v, (nuint)value.Length, 0), $"set xattr {name} of {path}");
    }

    /// <summary>Returns null if the path does not have the attribute.</summary>
    public static byte[]? Get(string path, string name)
    {
        var value = new byte[65536];
        fixed (byte* p = Libc.Z(path), n = Libc.Z(name), v = value)
        {
            var length = Libc.lgetxattr(p, n, v, (nuint)value.Length);
            if (length >= 0)
                return value.AsSpan(0, (int)length).ToArray();
            var error = Libc.Error($"get xattr {name} of {path}");
            return error.Errno is Errno.ENODATA or Errno.EOPNOTSUPP ? null : throw error;
        }
    }

    /// <summary>True if the path exists and has the attribute.</summary>
    public static bool Has(string path, string name)
    {
        fixed (byte* p = Libc.Z(path), n = Libc.Z(name))
            return Libc.lgetxattr(p, n, null, 0) >= 0;
    }

    public static IReadOnlyList<string> List(string path)
    {
        var list = new byte[65536];
        nint length;
        fixed (byte* p = Libc.Z(path), l = list)
            length = Libc.Check(Libc.llistxattr(p, l, (nuint)list.Length), $"list xattrs of {path}");
        return Encoding.UTF8.GetString(list, 0, (int)length).Split('\0', StringSplitOptions.RemoveEmptyEntries);
    }

    public static void Remove(string path, string name)
    {
        fixed (byte* p = Libc.Z(path), n = Libc.Z(name))
            Libc.Check(Libc.lremovexattr(p, n), $"remove xattr {name} of {path}");
    }
}
