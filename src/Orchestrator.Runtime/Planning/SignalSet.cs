using System.Buffers.Binary;
using Orchestrator.Linux.Tapes;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Sets of signals in the kernel's format. Some commands of this program read signals from a descriptor. The signals
/// must be blocked before .NET starts, because one of its threads could receive them instead.
/// </summary>
internal static class SignalSet
{
    public const int Size = 8;

    /// <summary>SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV and SIGSYS.</summary>
    public const ulong FaultMask = 0x4000_04F8;

    // The signals that are never blocked or forwarded. These are faults, SIGKILL, SIGSTOP, and those that libc and .NET
    // send between their own threads.
    private static readonly int[] s_own = [4, 5, 6, 7, 8, 9, 11, 19, 31, 32, 33, 34];

    /// <summary>
    /// The signals that a container's init process reads from a descriptor. It can forward all of them to the
    /// container's command, except SIGCHLD, which tells it that a process has ended.
    /// </summary>
    public static readonly ulong ForwardableMask = s_own.Aggregate(ulong.MaxValue, (mask, signal) => mask & ~(1UL << (signal - 1)));

    public static Argument Forwardable => Argument.Of(Bytes(ForwardableMask), "all but faults");

    public static Argument Empty => Argument.Of(Bytes(0), "none");

    public static bool IsFault(int signal) => (FaultMask & (1UL << (signal - 1))) != 0;

    private static byte[] Bytes(ulong mask)
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, mask);
        return bytes;
    }
}
