using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Linux.Netlink;

/// <summary>Notices when a routing rule or a table of nftables is removed. It belongs to the network namespace of the
/// thread that has created it.</summary>
public sealed unsafe class RemovalWatch : IDisposable
{
    private const int Family = 16, RawCloseOnExec = 3 | 0x80000, DoNotWait = 0x40, Overrun = 105;
    private const int Routing = 0, Netfilter = 12, HeaderBytes = 16;
    private const uint RuleGroups = (1 << (8 - 1)) | (1 << (19 - 1)), NftablesGroup = 1 << (7 - 1);
    private const ushort RuleRemoved = 33, TableRemoved = (10 << 8) | 2;

    private readonly SafeFileHandle _routing = Subscribe(Routing, RuleGroups);
    private readonly SafeFileHandle _netfilter = Subscribe(Netfilter, NftablesGroup);
    private readonly byte[] _buffer = new byte[32 * 1024];

    /// <summary>Returns whether something was removed since the last call. It does not wait.</summary>
    public bool HasSeenRemoval() => Drain(_routing, RuleRemoved) | Drain(_netfilter, TableRemoved);

    /// <summary>Waits for any event of the kernel, which need not be a removal.</summary>
    /// <returns>False if the time is over.</returns>
    public Task<bool> WaitForEventAsync(TimeSpan longest, CancellationToken cancellation)
    {
        (int, PollEvents)[] both =
            [(_routing.Number(), PollEvents.Readable), (_netfilter.Number(), PollEvents.Readable)];
        return Task.Factory.StartNew(
            () => FileDescriptors.Poll(both, (int)longest.TotalMilliseconds) > 0, cancellation,
            TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(cancellation);
    }

    public void Dispose()
    {
        _routing.Dispose();
        _netfilter.Dispose();
    }

    private static SafeFileHandle Subscribe(int protocol, uint groups)
    {
        var socket = new SafeFileHandle(
            Libc.Check(Libc.socket(Family, RawCloseOnExec, protocol), "netlink socket"), true);
        var address = stackalloc uint[3] { Family, 0, groups };
        Libc.Check(Libc.bind((int)socket.DangerousGetHandle(), (byte*)address, 3 * sizeof(uint)), "watch the network");
        return socket;
    }

    private bool Drain(SafeFileHandle socket, ushort wanted)
    {
        for (var isSeen = false; ;)
        {
            nint count;
            fixed (byte* buffer = _buffer)
                count = Libc.recv((int)socket.DangerousGetHandle(), buffer, (nuint)_buffer.Length, DoNotWait);
            if (count < 0 && Marshal.GetLastSystemError() != Overrun)
                return isSeen;
            // After an overrun, the lost messages may have told of a removal.
            isSeen |= count < 0 || Contains(_buffer.AsSpan(0, (int)count), wanted);
        }
    }

    private static bool Contains(ReadOnlySpan<byte> messages, ushort type)
    {
        while (messages.Length >= HeaderBytes)
        {
            if (BitConverter.ToUInt16(messages[4..]) == type)
                return true;
            var length = (BitConverter.ToInt32(messages) + 3) & ~3;
            messages = messages[Math.Clamp(length, HeaderBytes, messages.Length)..];
        }
        return false;
    }
}
