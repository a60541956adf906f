using Microsoft.Win32.SafeHandles;
using Orchestrator.Keeping;
using Orchestrator.Linux;

namespace Orchestrator.Runtime.Keeping;

/// <summary>
/// An output stream of a container: a FIFO or the master side of its terminal. The keeper, which supervises
/// containers, copies it to the log and to attached clients.
/// </summary>
internal sealed class ContainerStream(KeptContainer container, SafeFileHandle handle, MessageKind kind, EventLoop loop) : EventSource
{
    // The largest number of bytes to read at once. In the log, each line gets a header, so the text becomes longer.
    // After a larger read it could fill too many of the log's buffers.
    private const int ReadMax = 16 * 1024;

    // All streams share this buffer, because one thread reads them and processes each piece before the next read.
    private static readonly byte[] s_buffer = new byte[ReadMax];

    public override int Descriptor => handle.Number();

    public StreamLines Lines { get; } = new(container.Log, kind == MessageKind.Errors);

    private bool _ended;

    public override void Ready(PollEvents events)
    {
        if (!container.Log.HasRoom)
        {
            loop.Watch(this, PollEvents.None);
            container.WaitForLog();
        }
        else if (container.TryWaitForClient() || !ReadOnce())
            loop.Watch(this, PollEvents.None);
    }

    public void Resume()
    {
        if (!_ended)
            loop.Watch(this, PollEvents.Readable);
    }

    /// <summary>
    /// Reads the output that is available. Returns false if the log has no room, and the caller must try again later.
    /// </summary>
    /// <param name="readsMax">Limits the number of reads, because other processes may continue to write after the
    /// container's first process has ended.</param>
    public bool Drain(ref int readsMax)
    {
        while (!_ended && readsMax-- > 0)
        {
            if (!container.Log.HasRoom)
                return false;
            if (FileDescriptors.Poll(Descriptor, PollEvents.Readable, 0) == PollEvents.None || !ReadOnce())
                break;
        }
        return true;
    }

    public void Close()
    {
        loop.Watch(this, PollEvents.None);
        handle.Dispose();
    }

    private bool ReadOnce()
    {
        var count = FileDescriptors.Read(Descriptor, s_buffer);
        // A result of 0 means the end of the output. This happens only with a terminal, when no process has it open any
        // more. A FIFO never ends, because the keeper itself also has it open for writing.
        _ended = count == 0;
        if (count <= 0)
            return count < 0;
        var said = s_buffer.AsSpan(0, count);
        container.Pass(kind, said);
        Lines.Take(said, DateTime.UtcNow);
        container.Log.Flush();
        return true;
    }
}
