using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux.Netlink;

/// <summary>
/// Makes the kernel ignore all that a link receives, unless a rule of nftables says <c>meta pkttype set host</c>. A
/// filter of traffic control marks each frame as meant for another host. The filter lasts as long as the link.
/// </summary>
public static unsafe class LinkBlock
{
    // These numbers are defined in rtnetlink.h, pkt_sched.h, pkt_cls.h and bpf.h of include/uapi/linux.
    private const ushort NewQueue = 36, NewFilter = 44, Kind = 1, Options = 2, ProgramFile = 6, ProgramFlags = 8;
    private const uint QueueHandle = 0xFFFF_0000, QueueParent = 0xFFFF_FFF1, Ingress = 0xFFFF_FFF2;
    private const uint FirstForAllProtocols = 0x0001_0300, DirectAction = 1;
    private const byte Load = 5, Classifier = 3, Move = 0xB7, Call = 0x85, Exit = 0x95, ChangeType = 32, OtherHost = 3;

    private const NetlinkFlags Add =
        NetlinkFlags.Request | NetlinkFlags.Acknowledge | NetlinkFlags.Create | NetlinkFlags.Exclusive;

    // In C: bpf_skb_change_type(frame, PACKET_OTHERHOST); return TC_ACT_OK;
    private static ReadOnlySpan<byte> Program =>
    [
        Move, 2, 0, 0, OtherHost, 0, 0, 0,
        Call, 0, 0, 0, ChangeType, 0, 0, 0,
        Move, 0, 0, 0, 0, 0, 0, 0,
        Exit, 0, 0, 0, 0, 0, 0, 0,
    ];

    /// <exception cref="LinuxException">The link is gone, or the kernel lacks sch_ingress or cls_bpf.</exception>
    public static void Ensure(Link link)
    {
        using var socket = new NetlinkSocket(0);
        using var program = LoadProgram();
        var queue = Message(NewQueue, link, QueueHandle, QueueParent, 0).Text(Kind, "clsact");
        socket.Request(queue, $"add a queue of the module sch_ingress to {link.Name}", Errno.EEXIST);
        var filter = Message(NewFilter, link, 1, Ingress, FirstForAllProtocols).Text(Kind, "bpf")
            .Nest(Options, bpf => bpf.Number(ProgramFile, (uint)program.Number()).Number(ProgramFlags, DirectAction));
        socket.Request(filter, $"add a filter of the module cls_bpf to {link.Name}", Errno.EEXIST);
    }

    private static NetlinkMessage Message(ushort type, Link link, uint handle, uint parent, uint info)
    {
        uint[] header = [0, (uint)link.Index, handle, parent, info];
        return new NetlinkMessage(type, Add, [.. header.SelectMany(word => BitConverter.GetBytes(word))]);
    }

    private static SafeFileHandle LoadProgram()
    {
        fixed (byte* code = Program, license = "\0"u8)
        {
            var instructions = (ulong)Program.Length / sizeof(ulong);
            var attributes = stackalloc ulong[] { Classifier | (instructions << 32), (ulong)code, (ulong)license };
            var file = Libc.syscall(Syscall.bpf, Load, (nint)attributes, 3 * sizeof(ulong), 0, 0, 0);
            return new SafeFileHandle((int)Libc.Check(file, "load a BPF program"), true);
        }
    }
}
