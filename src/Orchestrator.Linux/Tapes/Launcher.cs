using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux.Tapes;

/// <summary>The options for the clone of a child process.</summary>
/// <param name="Namespaces">The new namespaces of the child. A cgroup namespace is not among them, because the child
/// must join its cgroups before it makes one.</param>
/// <param name="CgroupFd">The directory of the child's cgroup in version 2, or -1.</param>
/// <param name="Plain">Uses clone instead of clone3, for containers whose seccomp filter does not allow clone3. There
/// is no pidfd then.</param>
/// <param name="Sibling">Makes the child a sibling of this process, so that the parent of both must reap it.</param>
public sealed record CloneOptions(NamespaceKinds Namespaces = NamespaceKinds.None, int CgroupFd = -1, bool Plain = false, bool Sibling = false);

/// <summary>
/// A failed system call of a child. <c>StepIndex</c> is its index in the <see cref="Tape"/>, or -1 if the clone itself
/// failed.
/// </summary>
public readonly record struct TapeFailure(int StepIndex, int Errno);

public sealed class ChildProcess(int pid, SafeFileHandle? pidFd) : IDisposable
{
    public int Pid { get; } = pid;

    public SafeFileHandle PidFd => pidFd ?? throw new InvalidOperationException("a plain clone has no pidfd");

    public void Dispose() => pidFd?.Dispose();
}

public static unsafe class Launcher
{
    private const ulong ClearSignalHandlers = 0x100000000, IntoCgroup = 0x200000000, WithPidFd = 0x1000, OfParent = 0x8000;
    private const int SetMask = 2;

    [StructLayout(LayoutKind.Sequential)]
    private struct CloneArguments
    {
        public ulong Flags, PidFd, ChildTid, ParentTid, ExitSignal, Stack, StackSize, Tls, SetTid, SetTidSize, Cgroup;
    }

    /// <summary>
    /// Starts a child process that makes the system calls of the tape. If a call fails, the child writes the call's
    /// index and the error number to <paramref name="errorFd"/>. This is the descriptor's number in the child.
    /// <see cref="ReadFailure"/> reads the report.
    /// </summary>
    public static ChildProcess Launch(Tape tape, int errorFd, CloneOptions options)
    {
        using var loaded = new LoadedTape(tape, errorFd);
        var pidFd = -1;
        var arguments = new CloneArguments
        {
            Flags = (ulong)(uint)options.Namespaces | ClearSignalHandlers | WithPidFd | (options.CgroupFd >= 0 ? IntoCgroup : 0) | (options.Sibling ? OfParent : 0),
            PidFd = (ulong)&pidFd,
            ExitSignal = options.Sibling ? 0 : (ulong)Signals.Child,
            Cgroup = options.CgroupFd >= 0 ? (ulong)options.CgroupFd : 0,
        };
        Prepare(loaded.Header, &arguments, options);
        var pid = WithSignalsBlocked(() => CloneEntry.Run(loaded.Header));
        if (pid < 0)
            throw new LinuxException((int)-pid, $"clone with {options.Namespaces}");
        return new ChildProcess((int)pid, pidFd >= 0 ? new SafeFileHandle(pidFd, true) : null);
    }

    /// <summary>
    /// Reads the report of a failed child from its error pipe. Returns null if the pipe has ended, because the child
    /// has executed its program.
    /// </summary>
    public static TapeFailure? ReadFailure(int errorPipe)
    {
        Span<byte> report = stackalloc byte[16];
        var count = FileDescriptors.Read(errorPipe, report);
        return count < 0 ? null : ParseFailure(report[..count]);
    }

    /// <summary>Parses the report of a failed child. Returns null if the bytes are not such a report.</summary>
    public static TapeFailure? ParseFailure(ReadOnlySpan<byte> report) => report.Length != 16 ? null
        : new TapeFailure((int)BinaryPrimitives.ReadInt64LittleEndian(report), (int)BinaryPrimitives.ReadInt64LittleEndian(report[8..]));

    private static void Prepare(TapeHeader* header, CloneArguments* arguments, CloneOptions options)
    {
        header->CloneCall = ThisKernel.Abi.Number(options.Plain ? Syscall.clone : Syscall.clone3);
        header->CloneArguments[0] = options.Plain ? Signals.Child | (long)options.Namespaces : (long)arguments;
        header->CloneArguments[1] = options.Plain ? 0 : sizeof(CloneArguments);
    }

    // Block all signals during the clone, because a signal handler of this process must not run in the child.
    private static nint WithSignalsBlocked(Func<nint> run)
    {
        var all = ulong.MaxValue;
        ulong before = 0;
        Libc.Check(Libc.syscall(Syscall.rt_sigprocmask, SetMask, (nint)(&all), (nint)(&before), sizeof(ulong), 0, 0),
            "block signals");
        var result = run();
        Libc.Check(Libc.syscall(Syscall.rt_sigprocmask, SetMask, (nint)(&before), 0, sizeof(ulong), 0, 0),
            "unblock signals");
        return result;
    }
}
