using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux.Tapes;

/// <summary>Loads <see cref="KernelAbi.CloneCode"/> into executable memory, and calls it.</summary>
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
        var code = ThisKernel.Abi.CloneCode;
        var page = Libc.mmap(null, (nuint)code.Length, ReadWrite, PrivateAnonymous, -1, 0);
        if ((nint)page == -1)
            throw Libc.Error("mmap the clone code");
        code.CopyTo(new Span<byte>(page, code.Length));
        // On arm64, the kernel flushes the instruction cache when a page becomes executable for the first time. So the
        // page must not be executable while it is written.
        Libc.Check(Libc.mprotect(page, (nuint)code.Length, ReadExecute), "mprotect the clone code");
        return (delegate* unmanaged<TapeHeader*, nint>)page;
    }
}
