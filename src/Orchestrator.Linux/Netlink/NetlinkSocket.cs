using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Linux.Netlink;

/// <summary>
/// A netlink socket, for requests to the kernel about networks. It belongs to the network namespace of the thread that
/// opened it. Only one thread at a time may use it.
/// </summary>
public sealed unsafe class NetlinkSocket : IDisposable
{
    private const int Family = 16, RawCloseOnExec = 3 | 0x80000, OptionLevel = 270;
    private const int CapAck = 10, ExtendedAck = 11, StrictCheck = 12;
    private const int SocketLevel = 1, SendBufferForced = 32, OrdinarySend = 64 * 1024;
    private const ushort ErrorType = 2, DoneType = 3, BatchBegin = 0x10, BatchEnd = 0x11;
    private const ushort DumpInterrupted = 0x10, Capped = 0x100, HasTlvs = 0x200;

    private readonly SafeFileHandle _socket;
    // When the kernel sends a list, a datagram has at most this size.
    private readonly byte[] _buffer = new byte[32 * 1024];
    private uint _sequence;
    private List<(NetlinkMessage Message, string What, int[] Tolerated)>? _together;

    /// <param name="protocol">The kernel's number of the netlink protocol, for example 0 for routing and 12 for
    /// netfilter.</param>
    public NetlinkSocket(int protocol)
    {
        _socket = new SafeFileHandle(Libc.Check(Libc.socket(Family, RawCloseOnExec, protocol), $"netlink socket {protocol}"), true);
        foreach (var option in (ReadOnlySpan<int>)[CapAck, ExtendedAck, StrictCheck])
            Enable(option);
    }

    private delegate bool Visit(ushort type, ushort flags, ReadOnlySpan<byte> payload);

    /// <summary>
    /// Sends a request and waits for the kernel's answer. An error message contains <paramref name="what"/>, the
    /// operation with its object. The error numbers in <paramref name="tolerated"/> cause no exception.
    /// </summary>
    /// <returns>False if the kernel answered with a tolerated error.</returns>
    public bool Request(NetlinkMessage message, string what, params ReadOnlySpan<int> tolerated)
    {
        if (_together is not null)
        {
            _together.Add((message, what, tolerated.ToArray()));
            return true;
        }
        Send(message.ToBytes(++_sequence), what);
        return Succeeded(AwaitAcknowledgement(what), what, tolerated);
    }

    /// <summary>
    /// Collects all requests that <paramref name="requests"/> makes, and sends them in one system call. If one fails,
    /// the kernel still carries out the others.
    /// </summary>
    /// <exception cref="LinuxException">The kernel refused a request. The exception is for the first one.</exception>
    public void Together(Action requests)
    {
        var together = _together = [];
        try
        {
            requests();
        }
        finally
        {
            _together = null;
        }
        if (together.Count == 0)
            return;
        var first = _sequence + 1;
        Send([.. together.SelectMany(r => r.Message.ToBytes(++_sequence).ToArray())], together[0].What);
        _sequence = first - 1;
        var answers = together.Select(r => (r, AwaitNext(r.What))).ToList();
        foreach (var (request, answer) in answers)
            Succeeded(answer, request.What, request.Tolerated);
    }

    /// <summary>
    /// Sends messages to a netfilter subsystem as one transaction. The kernel carries out all of them or none.
    /// </summary>
    /// <exception cref="LinuxException">The kernel refused a message. The exception is for the first one.</exception>
    public void Transact(byte subsystem, IReadOnlyList<NetlinkMessage> messages, string what)
    {
        var (bytes, first) = (new List<byte>(), _sequence + 1);
        bytes.AddRange(new NetlinkMessage(BatchBegin, NetlinkFlags.Request, [0, 0, 0, subsystem]).ToBytes(++_sequence));
        for (var i = 0; i < messages.Count; i++)
            bytes.AddRange(messages[i].ToBytes(++_sequence, i == messages.Count - 1 ? NetlinkFlags.Acknowledge : NetlinkFlags.None));
        var last = _sequence;
        bytes.AddRange(new NetlinkMessage(BatchEnd, NetlinkFlags.Request, [0, 0, 0, subsystem]).ToBytes(++_sequence));
        if (bytes.Count > OrdinarySend)
            Set(SocketLevel, SendBufferForced, bytes.Count * 2);
        Send(CollectionsMarshal.AsSpan(bytes), what);
        AwaitTransaction(first, last, what);
    }

    /// <summary>
    /// Gets one object, or null if the kernel answers with the error number <paramref name="absent"/>.
    /// </summary>
    public T? Get<T>(NetlinkMessage message, string what, Func<byte[], T?> parse, int absent) where T : class
    {
        T? found = null;
        var answer = (Errno: 0, Text: "");
        Send(message.ToBytes(++_sequence), what);
        Receive(what, (type, flags, payload) =>
        {
            if (type == ErrorType)
                answer = ReadError(flags, payload);
            else
                found = parse(payload.ToArray());
            return true;
        });
        Succeeded(answer, what, absent);
        return found;
    }

    /// <summary>
    /// Lists objects. <paramref name="parse"/> gets the payload of each object, which is the header of the protocol
    /// family and the attributes.
    /// </summary>
    public IReadOnlyList<T> Dump<T>(NetlinkMessage message, string what, Func<byte[], T?> parse) where T : class
    {
        while (true)
        {
            var found = new List<T>();
            var interrupted = false;
            Send(message.ToBytes(++_sequence), what);
            Receive(what, (type, flags, payload) =>
            {
                interrupted |= (flags & DumpInterrupted) != 0;
                if (type == ErrorType)
                    throw ErrorOf(flags, payload, what);
                if (type != DoneType && parse(payload.ToArray()) is { } item)
                    found.Add(item);
                return type == DoneType;
            });
            // If the list changed while the kernel sent it, entries may be missing, so ask again.
            if (!interrupted)
                return found;
        }
    }

    /// <summary>Waits for a message that the kernel sends by itself, and discards it.</summary>
    /// <returns>False if none has come in time.</returns>
    public bool AwaitNotice(int timeoutMs)
    {
        const int doNotWait = 0x40;
        var socket = (int)_socket.DangerousGetHandle();
        if (FileDescriptors.Poll(socket, PollEvents.Readable, timeoutMs) == PollEvents.None)
            return false;
        // The only error is that messages were lost, which is a notice, too.
        fixed (byte* p = _buffer)
            _ = Libc.recv(socket, p, (nuint)_buffer.Length, doNotWait);
        return true;
    }

    public void Dispose() => _socket.Dispose();

    private static bool Succeeded((int Errno, string Text) answer, string what, params ReadOnlySpan<int> tolerated) =>
        answer.Errno == 0 || (tolerated.Contains(answer.Errno)
            ? false : throw new LinuxException(answer.Errno, answer.Text.Length == 0 ? what : $"{what}: {answer.Text}"));

    private static LinuxException ErrorOf(ushort flags, ReadOnlySpan<byte> payload, string what)
    {
        var (errno, text) = ReadError(flags, payload);
        return new LinuxException(errno, text.Length == 0 ? what : $"{what}: {text}");
    }

    private static (int Errno, string Text) ReadError(ushort flags, ReadOnlySpan<byte> payload)
    {
        var errno = -BitConverter.ToInt32(payload);
        if ((flags & HasTlvs) == 0)
            return (errno, "");
        var original = (flags & Capped) != 0 ? 16 : (int)BitConverter.ToUInt32(payload[4..]);
        var text = NetlinkAttributes.Find(payload[Math.Min(4 + original, payload.Length)..], 1);
        return (errno, Encoding.UTF8.GetString(text.TrimEnd((byte)0)));
    }

    private (int Errno, string Text) AwaitNext(string what)
    {
        _sequence++;
        return AwaitAcknowledgement(what);
    }

    private (int Errno, string Text) AwaitAcknowledgement(string what)
    {
        (int, string) answer = default;
        Receive(what, (type, flags, payload) =>
        {
            if (type != ErrorType)
                return false;
            answer = ReadError(flags, payload);
            return true;
        });
        return answer;
    }

    // The kernel answers only to messages that failed and to the last message.
    private void AwaitTransaction(uint first, uint last, string what)
    {
        while (true)
        {
            for (var rest = Read(what); rest.Length >= 16; rest = rest[Math.Min(((int)BitConverter.ToUInt32(rest) + 3) & ~3, rest.Length)..])
            {
                var (type, flags, sequence) = (BitConverter.ToUInt16(rest[4..]), BitConverter.ToUInt16(rest[6..]), BitConverter.ToUInt32(rest[8..]));
                var payload = rest[16..(int)BitConverter.ToUInt32(rest)];
                if (type != ErrorType || sequence < first)
                    continue;
                if (BitConverter.ToInt32(payload) != 0)
                    throw ErrorOf(flags, payload, what);
                if (sequence == last)
                    return;
            }
        }
    }

    private void Enable(int option) => Set(OptionLevel, option, 1);

    private void Set(int level, int option, int value) =>
        Libc.Check(Libc.setsockopt((int)_socket.DangerousGetHandle(), level, option, &value, sizeof(int)), $"netlink option {option}");

    private void Send(ReadOnlySpan<byte> messages, string what)
    {
        fixed (byte* p = messages)
            Libc.Check(Libc.send((int)_socket.DangerousGetHandle(), p, (nuint)messages.Length, 0), what);
    }

    /// <summary>Calls <paramref name="visit"/> for each answer to the last request, until it returns true because the
    /// answers are complete.</summary>
    private void Receive(string what, Visit visit)
    {
        while (true)
        {
            var rest = Read(what);
            while (rest.Length >= 16)
            {
                var length = (int)BitConverter.ToUInt32(rest);
                var mine = BitConverter.ToUInt32(rest[8..]) == _sequence;
                if (mine && visit(BitConverter.ToUInt16(rest[4..]), BitConverter.ToUInt16(rest[6..]), rest[16..length]))
                    return;
                rest = rest[Math.Min((length + 3) & ~3, rest.Length)..];
            }
        }
    }

    private ReadOnlySpan<byte> Read(string what)
    {
        fixed (byte* p = _buffer)
        {
            while (true)
            {
                var count = Libc.recv((int)_socket.DangerousGetHandle(), p, (nuint)_buffer.Length, 0);
                if (count >= 0)
                    return _buffer.AsSpan(0, (int)count);
                var error = Libc.Error(what);
                if (error.Errno != Errno.EINTR)
                    throw error;
            }
        }
    }
}
