using System.Runtime;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux;

[Flags]
public enum PollEvents
{
    None = 0,
    Readable = 1,
    Writable = 4,
    Error = 8,
    HangUp = 16,
}

public sealed class Pipe(SafeFileHandle reader, SafeFileHandle writer) : IDisposable
{
    public SafeFileHandle Reader { get; } = reader;

    public SafeFileHandle Writer { get; } = writer;

    public void Dispose()
    {
        Reader.Dispose();
        Writer.Dispose();
    }
}

/// <summary>
/// Operations on descriptors by their numbers, for processes that pass descriptors to other programs or do not use
/// .NET's streams. New descriptors are closed on exec, unless a comment says otherwise.
/// </summary>
public static unsafe class FileDescriptors
{
    private const int CloseOnExec = 0x80000, NonBlocking = 0x800, LimitOfDescriptors = 7;

    // The mask has the signals below 32, except ILL, TRAP, ABRT, BUS, FPE and SEGV, which a thread causes itself.
    private const ulong HandledSignals = 0x7FFFFB07;

    public static int Number(this SafeHandle handle) => (int)handle.DangerousGetHandle();

    public static Pipe CreatePipe()
    {
        var fds = stackalloc int[2];
        Libc.Check(Libc.pipe2(fds, CloseOnExec), "pipe");
        return new Pipe(new SafeFileHandle(fds[0], true), new SafeFileHandle(fds[1], true));
    }

    /// <summary>Writes all bytes, and waits if necessary. Returns false if the reader has closed its end.</summary>
    public static bool Write(int fd, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            nint written;
            fixed (byte* b = bytes)
                written = Libc.write(fd, b, bytes.Length);
            if (written >= 0)
                bytes = bytes[(int)written..];
            else if (Libc.Error("write") is var error && error.Errno is Errno.EPIPE)
                return false;
            else if (error.Errno == Errno.EAGAIN)
                Poll(fd, PollEvents.Writable, -1);
            else if (error.Errno != Errno.EINTR)
                throw error;
        }
        return true;
    }

    /// <summary>
    /// Writes as many bytes as possible without waiting, and returns their number. Returns -1 if the reader has closed
    /// its end.
    /// </summary>
    public static int WriteNow(int fd, ReadOnlySpan<byte> bytes)
    {
        while (true)
        {
            nint written;
            fixed (byte* b = bytes)
                written = Libc.write(fd, b, bytes.Length);
            if (written >= 0)
                return (int)written;
            var error = Libc.Error("write");
            if (error.Errno == Errno.EAGAIN)
                return 0;
            if (error.Errno is Errno.EPIPE or Errno.EIO)
                return -1;
            if (error.Errno != Errno.EINTR)
                throw error;
        }
    }

    public static bool Write(int fd, string text) => Write(fd, Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// Returns the number of bytes read. Returns 0 at the end of the data or after a terminal was closed, and -1 if a
    /// non-blocking descriptor has no data now.
    /// </summary>
    public static int Read(int fd, Span<byte> buffer)
    {
        while (true)
        {
            nint count;
            fixed (byte* b = buffer)
                count = Libc.read(fd, b, buffer.Length);
            if (count >= 0)
                return (int)count;
            var error = Libc.Error("read");
            if (error.Errno == Errno.EAGAIN)
                return -1;
            if (error.Errno == Errno.EIO)
                return 0;
            if (error.Errno != Errno.EINTR)
                throw error;
        }
    }

    /// <summary>Fills the whole buffer from a position in the file.</summary>
    public static void ReadAt(int fd, Span<byte> buffer, long position)
    {
        while (buffer.Length > 0)
        {
            nint count;
            fixed (byte* b = buffer)
                count = Libc.pread(fd, b, buffer.Length, (nint)position);
            if (Libc.Check(count, "pread") == 0)
                throw new EndOfStreamException("the file is shorter than it was");
            buffer = buffer[(int)count..];
            position += count;
        }
    }

    public static void Duplicate(int from, int to) => Libc.Check(Libc.dup2(from, to), "dup2");

    /// <summary>
    /// Moves a descriptor to a higher number, so that the low numbers remain free for a child process. The old number
    /// is closed.
    /// </summary>
    public static SafeFileHandle MoveUp(SafeFileHandle handle, int lowest)
    {
        const int duplicateCloseOnExec = 1030;
        using (handle)
            return new SafeFileHandle(Libc.Check(Libc.fcntl(handle.Number(), duplicateCloseOnExec, lowest), "fcntl"), true);
    }

    /// <summary>Duplicates a descriptor. The new number is above those of stdin, stdout and stderr.</summary>
    public static int Copy(int fd, bool closeOnExec)
    {
        const int duplicate = 0, duplicateCloseOnExec = 1030, aboveStreams = 3;
        return Libc.Check(Libc.fcntl(fd, closeOnExec ? duplicateCloseOnExec : duplicate, aboveStreams), "fcntl");
    }

    /// <summary>Returns the kind of file to which a descriptor refers, or null if the descriptor is not open.</summary>
    public static FileKind? Kind(int fd)
    {
        StatX status;
        fixed (byte* empty = Libc.Z(""))
            return Libc.statx(fd, empty, 0x1000, 1, &status) == 0 ? (FileKind)(status.Mode & 0xF000u) : null;
    }

    public static void SetNonBlocking(int fd)
    {
        const int getFlags = 3, setFlags = 4;
        var flags = Libc.Check(Libc.fcntl(fd, getFlags, 0), "fcntl");
        Libc.Check(Libc.fcntl(fd, setFlags, flags | NonBlocking), "fcntl");
    }

    /// <summary>
    /// Gives the calling thread its own, nearly empty table of descriptors. Afterwards the thread must not use the
    /// files of the process. It must not queue work either, because a new thread of the pool would inherit the table.
    /// </summary>
    internal static void UnshareTable()
    {
        const int block = 0, unshare = 2, standardStreams = 3, startupFiles = 32;
        // The JIT compiler maps a file on every thread, and .NET opens that file among its first ones.
        var firstFree = JitInfo.GetCompiledMethodCount() == 0 ? standardStreams : startupFiles;
        // .NET's signal handler writes to a pipe that the new table may lack, so other threads must handle these.
        var signals = HandledSignals;
        var blocked = Libc.syscall(Syscall.rt_sigprocmask, block, (nint)(&signals), 0, sizeof(ulong), 0, 0);
        Libc.Check(blocked, "block signals");
        Libc.Check(Libc.syscall(Syscall.close_range, firstFree, -1, unshare, 0, 0, 0), "close_range");
    }

    /// <summary>Returns this process' limit on open descriptors.</summary>
    public static long ReadLimit()
    {
        var limit = stackalloc ulong[2];
        Libc.Check(Libc.getrlimit(LimitOfDescriptors, limit), "getrlimit");
        return (long)Math.Min(limit[0], long.MaxValue);
    }

    /// <summary>Raises this process' soft limit on open descriptors to the hard limit.</summary>
    public static void RaiseLimit()
    {
        var limit = stackalloc ulong[2];
        Libc.Check(Libc.getrlimit(LimitOfDescriptors, limit), "getrlimit");
        limit[0] = limit[1];
        Libc.Check(Libc.setrlimit(LimitOfDescriptors, limit), "setrlimit");
    }

    /// <summary>
    /// Makes a file in memory, which exists until its last descriptor is closed. The descriptor remains open on exec.
    /// </summary>
    public static SafeFileHandle CreateMemory(string name)
    {
        fixed (byte* n = Libc.Z(name))
            return new SafeFileHandle(Libc.Check(Libc.memfd_create(n, 0), "memfd_create"), true);
    }

    public static void SetCloseOnExec(int fd, bool close)
    {
        const int setDescriptorFlags = 2;
        Libc.Check(Libc.fcntl(fd, setDescriptorFlags, close ? 1 : 0), "fcntl");
    }

    /// <summary>Duplicates a descriptor of another process. This needs the right to trace that process.</summary>
    public static SafeFileHandle TakeFrom(SafeHandle pidFd, int fd) =>
        new((int)Libc.Check(Libc.syscall(Syscall.pidfd_getfd, pidFd.DangerousGetHandle(), fd, 0, 0, 0, 0),
            "pidfd_getfd"), true);

    /// <summary>
    /// Makes a descriptor from which signals can be read. These signals must be blocked in all threads. Otherwise the
    /// kernel interrupts a thread with the signal, and it cannot be read.
    /// </summary>
    public static SafeFileHandle OpenSignals(ulong mask) =>
        new(Libc.Check(Libc.signalfd(-1, &mask, CloseOnExec | NonBlocking), "signalfd"), true);

    public static PollEvents Poll(int fd, PollEvents events, int timeoutMs)
    {
        Span<(int Fd, PollEvents Events)> one = [(fd, events)];
        Poll(one, timeoutMs);
        return one[0].Events;
    }

    /// <summary>Returns a number above 0 while the other end of a Unix socket has not read all that was sent.</summary>
    public static int UnreadByPeer(System.Runtime.InteropServices.SafeHandle socket)
    {
        const nuint outputQueue = 0x5411;
        var bytes = 0;
        return Libc.ioctl((int)socket.DangerousGetHandle(), outputQueue, &bytes) == 0 ? bytes : 0;
    }

    /// <summary>
    /// Waits until at least one descriptor is ready, and replaces the events by those that occurred. Negative
    /// descriptors are ignored. A negative timeout means no limit.
    /// </summary>
    /// <returns>The number of ready descriptors; 0 after the timeout.</returns>
    public static int Poll(Span<(int Fd, PollEvents Events)> waits, int timeoutMs)
    {
        var entries = stackalloc PollEntry[waits.Length];
        for (var i = 0; i < waits.Length; i++)
            entries[i] = new PollEntry { Fd = waits[i].Fd, Events = (short)waits[i].Events };
        var endsAt = Environment.TickCount64 + timeoutMs;
        int ready;
        while ((ready = Libc.poll(entries, (nuint)waits.Length, timeoutMs)) < 0)
        {
            var error = Libc.Error("poll");
            if (error.Errno != Errno.EINTR)
                throw error;
            // A signal interrupted the call, for example because a child process has ended. Wait for the rest of the
            // time.
            if (timeoutMs > 0)
                timeoutMs = (int)Math.Max(0, endsAt - Environment.TickCount64);
        }
        for (var i = 0; i < waits.Length; i++)
            waits[i].Events = (PollEvents)entries[i].Returned;
        return ready;
    }
}
