namespace Orchestrator.Linux.Netlink;

/// <summary>
/// Notices the packets that a rule of nftables sends to a <c>log group</c>, without their content. It belongs to the
/// network namespace of the thread that has created it.
/// </summary>
public sealed class PacketLog : IDisposable
{
    // These numbers are defined in include/uapi/linux/netfilter/nfnetlink_log.h.
    private const ushort Configure = (4 << 8) | 1, Command = 1, Mode = 2, Threshold = 5;
    private const byte Bind = 1, WithoutContent = 1;
    private const int EndCheckMs = 1000;

    private readonly NetlinkSocket _socket = new NetlinkSocket(Nftables.NetlinkFamily);
    private volatile bool _isDisposed;

    /// <param name="group">The number in the rule.</param>
    /// <param name="noticed">Is called for each packet, on a thread of this object.</param>
    /// <exception cref="LinuxException">The kernel lacks nfnetlink_log, or another program has the group.</exception>
    public PacketLog(ushort group, Action noticed)
    {
        byte[] header = [0, 0, (byte)(group >> 8), (byte)group];
        // Without the threshold, the kernel would collect packets for a second.
        var request = new NetlinkMessage(Configure, NetlinkFlags.Request | NetlinkFlags.Acknowledge, header)
            .Number(Command, Bind).Bytes(Mode, [0, 0, 0, 0, WithoutContent, 0]).NetworkOrder(Threshold, 1u);
        try
        {
            _socket.Request(request, $"listen to log group {group}");
        }
        catch (LinuxException)
        {
            _socket.Dispose();
            throw;
        }
        new Thread(() => Listen(noticed), 256 << 10) { IsBackground = true, Name = "packets" }.Start();
    }

    /// <summary>Lets the thread end, which closes the socket.</summary>
    public void Dispose() => _isDisposed = true;

    private void Listen(Action noticed)
    {
        while (!_isDisposed)
            if (_socket.AwaitNotice(EndCheckMs) && !_isDisposed)
                noticed();
        _socket.Dispose();
    }
}
