namespace Orchestrator.Linux.Abi;

/// <summary>All that differs between processors in the interface of the kernel.</summary>
public abstract class KernelAbi
{
    /// <summary>The architecture's name in images and seccomp profiles, such as "amd64".</summary>
    public abstract string Name { get; }

    /// <summary>The value of O_DIRECTORY.</summary>
    public abstract int OpenDirectory { get; }

    /// <summary>The value of O_NOFOLLOW.</summary>
    public abstract int OpenNoFollow { get; }

    /// <summary>The offset of the program's own value in struct epoll_event. That value ends the struct.</summary>
    public abstract int EpollDataOffset { get; }

    /// <summary>
    /// The machine code that a child runs between clone and execve. The child must not run managed code, because a
    /// garbage collection would wait forever for threads that it does not have. The code is position-independent, and
    /// depends on the layouts of <see cref="TapeHeader"/> and <see cref="TapeOp"/>.
    /// </summary>
    public abstract ReadOnlySpan<byte> CloneCode { get; }

    /// <summary>
    /// The system calls of all programs that the kernel can run. The first table is that of our own programs. Tables
    /// with the same <see cref="CallTable.Audit"/> are in the order of their numbers.
    /// </summary>
    public abstract IReadOnlyList<CallTable> CallTables();

    public abstract int Number(Syscall systemCall);
}
