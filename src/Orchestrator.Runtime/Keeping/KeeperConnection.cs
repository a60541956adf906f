using Microsoft.Win32.SafeHandles;
using Orchestrator.Keeping;
using Orchestrator.Linux;

namespace Orchestrator.Runtime.Keeping;

/// <summary>
/// A connection from an engine or client to the keeper, which supervises containers. The first message decides whether
/// it controls the keeper or carries the streams of one container.
/// </summary>
internal sealed class KeeperConnection(Keeper keeper, SafeFileHandle socket) : EventSource
{
    /// <summary>
    /// The sizes of the buffers for messages that the other side has not read yet. If an engine's buffer is full, its
    /// connection is closed. If the buffer of an attached client is full, the client misses output.
    /// </summary>
    private const int ControlBytesMax = 4 << 20, AttachBytesMax = 1 << 20;

    private const int HeadMax = 16;
    private static readonly byte[] s_received = new byte[KeeperProtocol.MessageMax], s_sent = new byte[KeeperProtocol.PieceMax + HeadMax];
    private long _missed;
    private bool _isEnding, _isLossless, _holdsOutput, _isUnread;

    public override int Descriptor => socket.Number();

    public bool IsControl { get; private set; }

    public KeptContainer? Container { get; private set; }

    /// <summary>The id of a container that has not started yet. This client attaches to it when it starts.</summary>
    public string? Awaited { get; private set; }

    public bool GivesInput { get; private set; }

    public override void Ready(PollEvents events)
    {
        if (_isEnding)
        {
            if (SendGap() || events.HasFlag(PollEvents.HangUp))
                keeper.Close(this);
            return;
        }
        if (_holdsOutput && (events & ~PollEvents.Readable) != 0)
        {
            _holdsOutput = false;
            Watch();
            Container?.ResumeOutput();
        }
        else
            HandleNext();
    }

    /// <summary>Returns true if the container has to wait for this client, which then resumes it. A socket stops being
    /// writable long before it is full, so the last output of an ending container still fits.</summary>
    public bool TryHoldOutput()
    {
        if (!_isLossless || FileDescriptors.Poll(Descriptor, PollEvents.Writable, 0) != PollEvents.None)
            return false;
        _holdsOutput = true;
        Watch();
        return true;
    }

    /// <summary>Processes all messages that have arrived on this connection.</summary>
    public void HandleAll()
    {
        while (HandleNext())
        {
        }
    }

    public void BecomeControl()
    {
        MessageSocket.SetSendBuffer(Descriptor, ControlBytesMax);
        IsControl = true;
    }

    /// <summary>Restores the state that the connection had before the keeper's program was replaced.</summary>
    public void Continue(KeptContainer? container, string? awaited, bool givesInput)
    {
        (Container, Awaited, GivesInput) = (container, awaited, givesInput);
        container?.Attach(this);
    }

    public void Join(KeptContainer container)
    {
        (Container, Awaited) = (container, null);
        container.Attach(this);
        Send([(byte)MessageKind.Attached]);
    }

    public void Refuse(string why)
    {
        Send(new Refusal("", why).Write(s_sent, MessageKind.Refused));
        keeper.Close(this);
    }

    /// <summary>
    /// Sends a message. If an engine does not read its messages, its buffer becomes full, and the connection is closed.
    /// When it connects again, it gets the state of all containers.
    /// </summary>
    public void Send(ReadOnlySpan<byte> message)
    {
        if (!MessageSocket.TrySend(Descriptor, message) && IsControl)
            keeper.Close(this);
    }

    public void SendOutput(MessageKind kind, ReadOnlySpan<byte> said)
    {
        if (_missed > 0 && !SendGap())
        {
            _missed += said.Length;
            return;
        }
        var message = new MessageWriter(s_sent, kind);
        message.Put(said);
        if (!MessageSocket.TrySend(Descriptor, message.Message))
            _missed = said.Length;
    }

    /// <summary>
    /// Closes the connection after the container's end. The client can still read the output that was sent. If it
    /// missed output, it first gets the number of missing bytes.
    /// </summary>
    public void EndOfContainer()
    {
        Container = null;
        if (_missed == 0 || SendGap())
            keeper.Close(this);
        else
        {
            _isEnding = true;
            keeper.Loop.Watch(this, PollEvents.Writable);
        }
    }

    public void StopReading()
    {
        _isUnread = true;
        Watch();
    }

    public void ResumeReading()
    {
        _isUnread = false;
        if (!socket.IsClosed)
            Watch();
    }

    public void Close()
    {
        keeper.Loop.Watch(this, PollEvents.None);
        Container?.Detach(this, GivesInput);
        if (_holdsOutput)
            Container?.ResumeOutput();
        socket.Dispose();
    }

    private void Watch() => keeper.Loop.Watch(
        this, (_isUnread ? 0 : PollEvents.Readable) | (_holdsOutput ? PollEvents.Writable : 0));

    private bool HandleNext()
    {
        var count = MessageSocket.Receive(Descriptor, s_received, [], out _);
        if (count < 0)
            return false;
        try
        {
            if (count > 0)
            {
                Handle(new MessageReader(s_received.AsSpan(0, count)));
                return !socket.IsClosed;
            }
        }
        catch (ArgumentException)
        {
            // The message is invalid, so the connection is closed.
        }
        keeper.Close(this);
        return false;
    }

    private bool SendGap()
    {
        var message = new MessageWriter(s_sent, MessageKind.Gap);
        message.Put(_missed);
        if (!MessageSocket.TrySend(Descriptor, message.Message))
            return false;
        _missed = 0;
        return true;
    }

    private void Handle(MessageReader message)
    {
        switch (message.Kind)
        {
            case MessageKind.Hello:
                keeper.Welcome(this);
                break;
            case MessageKind.Start when IsControl:
                keeper.Start(StartRequest.Read(message));
                break;
            case MessageKind.Upgrade when IsControl:
                keeper.Upgrade(message.Text());
                break;
            case MessageKind.Renew when IsControl:
                keeper.Renew(message.LongNumber());
                break;
            case MessageKind.RenewOne when IsControl:
                keeper.Renew(message.LongNumber(), message.Text());
                break;
            case MessageKind.ThawAt when IsControl:
                keeper.ThawAt(message.LongNumber(), message.Text());
                break;
            case MessageKind.Resize when IsControl:
                var size = Resize.Read(message);
                keeper.Find(size.Id)?.Resize(size.Columns, size.Rows);
                break;
            case MessageKind.Attach when !IsControl:
                Attach(AttachRequest.Read(message));
                break;
            default:
                HandleFromClient(message);
                break;
        }
    }

    private void HandleFromClient(MessageReader message)
    {
        switch (message.Kind)
        {
            case MessageKind.Input when GivesInput:
                Container?.TakeInput(message.Bytes(), this);
                break;
            case MessageKind.InputEnd when GivesInput:
                Container?.EndInput();
                break;
            case MessageKind.Resize when Container is not null:
                var size = Resize.Read(message);
                Container.Resize(size.Columns, size.Rows);
                break;
            default:
                throw new ArgumentException($"got an unexpected message of kind {message.Kind}");
        }
    }

    private void Attach(AttachRequest request)
    {
        MessageSocket.SetSendBuffer(Descriptor, AttachBytesMax);
        (GivesInput, _isLossless) = (request.Input, request.IsLossless);
        if (keeper.Find(request.Id) is { Process: not null, EndsAt: 0 } container)
            Join(container);
        else if (request.AwaitStart)
            Awaited = request.Id;
        else
            Refuse($"container {request.Id} does not run");
    }
}
