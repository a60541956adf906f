namespace Orchestrator.Keeping;

/// <summary>
/// The constants of the protocol between a container engine and its keeper (<c>orc-runtime keeper</c>, the process that
/// supervises containers).
/// </summary>
public static class KeeperProtocol
{
    /// <summary>
    /// The version of the messages. An engine that finds a keeper with another program file asks it to upgrade. Every
    /// version must therefore understand <see cref="MessageKind.Upgrade"/>.
    /// </summary>
    public const int Version = 6;

    /// <summary>The name of the keeper's Unix socket in the runtime's root directory.</summary>
    public const string SocketName = "keeper.sock";

    /// <summary>The largest size of a message in bytes.</summary>
    public const int MessageMax = 64 * 1024;

    /// <summary>The largest number of bytes of a container's input or output in one message.</summary>
    public const int PieceMax = 32 * 1024;
}

/// <summary>The kinds of stdin that a container can have.</summary>
public enum InputMode : byte
{
    /// <summary>The container reads from /dev/null.</summary>
    None,

    /// <summary>The container's stdin stays open when clients attach and detach.</summary>
    Open,

    /// <summary>The container's stdin is closed when the first client that gives input detaches.</summary>
    UntilDetach,
}

/// <summary>
/// The keeper's first answer to an engine. <c>Program</c> identifies the keeper's program file, see
/// <c>ProcessImage.Identity</c>. An engine with another program file upgrades the keeper.
/// </summary>
public readonly record struct Welcome(int Version, int Pid, string Program)
{
    public ReadOnlySpan<byte> Write(Span<byte> buffer)
    {
        var message = new MessageWriter(buffer, MessageKind.Welcome);
        message.Put(Version);
        message.Put(Pid);
        message.Put(Program);
        return message.Message;
    }

    public static Welcome Read(MessageReader message) => new(message.Number(), message.Number(), message.Text());
}

/// <summary>
/// The engine's request to start a container. <c>Log</c> is the path of the log file, whose directory must exist. The
/// file is rotated at <c>LogBytesMax</c> bytes, and <c>LogFilesMax</c> files are kept, the current one included.
/// </summary>
public sealed record StartRequest(string Id, string Bundle, string Log, long LogBytesMax, int LogFilesMax, InputMode Input)
{
    /// <summary>
    /// The length of the lease. The keeper kills the container if no engine renews the lease for this long. 0 means no
    /// lease.
    /// </summary>
    public long LeaseMs { get; init; }

    /// <summary>
    /// The time when the lease begins, in milliseconds since boot. This includes time in which the machine was
    /// suspended.
    /// </summary>
    public long LeaseFromMs { get; init; }

    /// <summary>
    /// The time between the stop signal and the end of the lease. 0 means that the keeper sends no stop signal, and
    /// only kills the container at the end.
    /// </summary>
    public long GraceMs { get; init; }

    public int StopSignal { get; init; }

    public ReadOnlySpan<byte> Write(Span<byte> buffer)
    {
        var message = new MessageWriter(buffer, MessageKind.Start);
        message.Put(Id);
        message.Put(Bundle);
        message.Put(Log);
        message.Put(LogBytesMax);
        message.Put(LogFilesMax);
        message.Put((byte)Input);
        if (LeaseMs > 0)
        {
            message.Put(LeaseMs);
            message.Put(LeaseFromMs);
            message.Put(GraceMs);
            message.Put(StopSignal);
        }
        return message.Message;
    }

    public static StartRequest Read(MessageReader message)
    {
        var request = new StartRequest(message.Text(), message.Text(), message.Text(), message.LongNumber(), message.Number(), (InputMode)message.Byte());
        if (message.IsAtEnd)
            return request;
        request = request with { LeaseMs = message.LongNumber(), LeaseFromMs = message.LongNumber() };
        // The handover of an earlier keeper lacks the following fields, so these keep their defaults.
        return message.IsAtEnd ? request : request with { GraceMs = message.LongNumber(), StopSignal = message.Number() };
    }
}

/// <summary>
/// The first process of a container, in the messages <see cref="MessageKind.Kept"/> and
/// <see cref="MessageKind.Started"/>. <c>Pid</c> is 0 while the container is being started. <c>StartTime</c> is in
/// clock ticks since boot.
/// </summary>
public readonly record struct RunningProcess(string Id, int Pid, ulong StartTime)
{
    public ReadOnlySpan<byte> Write(Span<byte> buffer, MessageKind kind)
    {
        var message = new MessageWriter(buffer, kind);
        message.Put(Id);
        message.Put(Pid);
        message.Put((long)StartTime);
        return message.Message;
    }

    public static RunningProcess Read(MessageReader message) => new(message.Text(), message.Number(), (ulong)message.LongNumber());
}

/// <summary>
/// The reason of a failure, in the messages <see cref="MessageKind.Failed"/> and <see cref="MessageKind.Refused"/>. The
/// id is that of the container. It is empty in <see cref="MessageKind.Refused"/>, which can also concern the keeper
/// itself.
/// </summary>
public readonly record struct Refusal(string Id, string Message)
{
    public ReadOnlySpan<byte> Write(Span<byte> buffer, MessageKind kind)
    {
        var message = new MessageWriter(buffer, kind);
        message.Put(Id);
        // Cut the text, because a long path in it could make the message too large.
        message.Put(Message.Length <= 4096 ? Message : Message[..4096]);
        return message.Message;
    }

    public static Refusal Read(MessageReader message) => new(message.Text(), message.Text());
}

/// <summary>
/// The end of a container. <c>ExitCode</c> is 128 plus the signal's number if a signal ended the process, and -1 if no
/// keeper observed the end. <c>Signal</c> is 0 if the process ended by itself.
/// </summary>
public readonly record struct Ended(string Id, int ExitCode, int Signal, bool OomKilled, long FinishedAtUnixMs)
{
    public ReadOnlySpan<byte> Write(Span<byte> buffer)
    {
        var message = new MessageWriter(buffer, MessageKind.Ended);
        message.Put(Id);
        message.Put(ExitCode);
        message.Put(Signal);
        message.Put(OomKilled);
        message.Put(FinishedAtUnixMs);
        return message.Message;
    }

    public static Ended Read(MessageReader message) => new(message.Text(), message.Number(), message.Number(), message.Flag(), message.LongNumber());
}

/// <summary>
/// A client's request to connect to the stdin, stdout and stderr of a container. <c>Input</c> is true if the client
/// sends input. With <c>AwaitStart</c>, the container may be started later, and the client gets its output from the
/// beginning.
/// </summary>
public readonly record struct AttachRequest(string Id, bool Input, bool AwaitStart)
{
    /// <summary>If true, the container waits for this client when it is slow, so that it misses no output.</summary>
    public bool IsLossless { get; init; }

    public ReadOnlySpan<byte> Write(Span<byte> buffer)
    {
        var message = new MessageWriter(buffer, MessageKind.Attach);
        message.Put(Id);
        message.Put(Input);
        message.Put(AwaitStart);
        message.Put(IsLossless);
        return message.Message;
    }

    public static AttachRequest Read(MessageReader message) =>
        new(message.Text(), message.Flag(), message.Flag()) { IsLossless = !message.IsAtEnd && message.Flag() };
}

/// <summary>
/// A new size for a container's terminal. The id is empty if an attached client sends this, because its connection
/// belongs to one container.
/// </summary>
public readonly record struct Resize(string Id, int Columns, int Rows)
{
    public ReadOnlySpan<byte> Write(Span<byte> buffer)
    {
        var message = new MessageWriter(buffer, MessageKind.Resize);
        message.Put(Id);
        message.Put(Columns);
        message.Put(Rows);
        return message.Message;
    }

    public static Resize Read(MessageReader message) => new(message.Text(), message.Number(), message.Number());
}
