using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Linux;

/// <summary>This part changes a directory in which other programs may work at the same time.</summary>
public sealed unsafe partial class ByteDirectory
{
    private const uint RenameNoReplace = 1, RenameExchange = 2;
    private const int SetSignal = 10, SetLease = 1024, ReadLease = 0, NoLease = 2, UrgentSignal = 23;

    /// <summary>Returns whether a process has the file open for writing. It is false where the kernel cannot
    /// tell.</summary>
    public static bool IsOpenForWriting(SafeFileHandle file)
    {
        var fd = (int)file.DangerousGetHandle();
        // A writer that comes during the lease causes a signal, and the usual one would end this process.
        if (Libc.fcntl(fd, SetSignal, UrgentSignal) < 0)
            return false;
        if (Libc.fcntl(fd, SetLease, ReadLease) < 0)
            return Marshal.GetLastSystemError() == Errno.EAGAIN && !IsOnFileServer(fd);
        Libc.Check(Libc.fcntl(fd, SetLease, NoLease), "release a lease");
        return false;
    }

    /// <summary>Moves an entry. Returns false if its new name is already in use.</summary>
    public bool TryMove(ReadOnlySpan<byte> name, ByteDirectory target, ReadOnlySpan<byte> newName)
    {
        fixed (byte* from = Z(name), to = Z(newName))
        {
            var result = Libc.renameat2(Fd, from, target.Fd, to, RenameNoReplace);
            if (result == 0 || Marshal.GetLastSystemError() != Errno.EINVAL)
                return WasCreated(result, "move", name);
            // Network file systems know no flags. A directory can replace nothing but an empty one.
            if (Status(name)?.Kind == FileKind.Directory)
                return Libc.renameat2(Fd, from, target.Fd, to, 0) == 0;
        }
        return target.TryMakeHardLink(newName, this, name) && Remove(name);
    }

    /// <summary>Exchanges two entries at once. Returns false if the file system cannot do that.</summary>
    public bool TryExchange(ReadOnlySpan<byte> name, ByteDirectory target, ReadOnlySpan<byte> otherName)
    {
        fixed (byte* one = Z(name), other = Z(otherName))
            return Libc.renameat2(Fd, one, target.Fd, other, RenameExchange) == 0
                || (Marshal.GetLastSystemError() == Errno.EINVAL ? false : throw Error("exchange", otherName));
    }

    /// <summary>Removes an empty directory. Returns false if the entry is anything else, or is missing.</summary>
    public bool TryRemoveEmpty(ReadOnlySpan<byte> name)
    {
        fixed (byte* n = Z(name))
            return Libc.unlinkat(Fd, n, RemoveDirectory) == 0;
    }

    // The clients of NFS and SMB refuse each lease that their server has not granted.
    private static bool IsOnFileServer(int fd) =>
        (uint)FileSystem.Space(FormattableString.Invariant($"/proc/self/fd/{fd}")).MagicType
            is 0x6969 or 0xFF534D42 or 0xFE534D42;
}
