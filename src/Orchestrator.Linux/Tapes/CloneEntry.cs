using System.Runtime.InteropServices;
using Orchestrator.Linux.X64;

namespace Orchestrator.Linux.Tapes;

/// <summary>Loads <see cref="CloneCode"/> into executable memory, and calls it.</summary>
internal static unsafe class CloneEntry
{
    private const int ReadWrite = 3, ReadExecute = 5, PrivateAnonymous = 0x22;
    private static delegate* unmanaged<TapeHeader*, nint> s_entry;

    /// <summary>
    /// Clones this process with the options in <paramref name="header"/>. It returns only in the parent, with the
    /// child's pid or the negative error number.
    /// </summary>
    public static nint Run(TapeHeader* header)
    {
        if (s_entry == null)
            s_entry = Load();
        return s_entry(header);
    }

    private static delegate* unmanaged<TapeHeader*, nint> Load()
    {
        if (RuntimeInformation.ProcessArchitecture != Architecture.X64)
            throw new PlatformNotSupportedException(
                "containers can be started only on machines with an x64 (amd64) processor, and this machine has "
                + "another one");
        var page = Libc.mmap(null, (nuint)CloneCode.Code.Length, ReadWrite, PrivateAnonymous, -1, 0);
        if ((nint)page == -1)
            throw Libc.Error("mmap the clone code");
        CloneCode.Code.CopyTo(new Span<byte>(page, CloneCode.Code.Length));
        Libc.Check(Libc.mprotect(page, (nuint)CloneCode.Code.Length, ReadExecute), "mprotect the clone code");
        return (delegate* unmanaged<TapeHeader*, nint>)page;
    }
}
