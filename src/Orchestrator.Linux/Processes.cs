using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux;

/// <summary>The exit status of a process.</summary>
/// <param name="Code">The exit code, or 128 plus the signal's number if a signal ended the process.</param>
/// <param name="Signal">The number of the signal that ended the process; 0 if the process ended by itself.</param>
public readonly record struct ExitStatus(int Code, int Signal);

/// <summary>
/// Finds and signals processes by pid and start time. The kernel reuses pids, so a pid alone could refer to a later
/// process.
/// </summary>
public static class Processes
{
    // The kernel describes an ended child in a siginfo_t. These are indexes into it as an array of int.
    private const int ChildCode = 2, ChildPid = 4, ChildStatus = 6;

    public static SafeFileHandle OpenPidFd(int pid) =>
        new((int)Libc.Check(Libc.syscall(Syscall.pidfd_open, pid, 0, 0, 0, 0, 0), $"pidfd_open {pid}"), true);

    /// <summary>
    /// Returns the time when a process started, in clock ticks since boot. Returns null if the process has ended, even
    /// if its parent has not read its exit status yet.
    /// </summary>
    public static ulong? StartTime(int pid)
    {
        var fields = ReadStat(pid);
        return fields.Length == 0 || fields[0] is "Z" or "X" ? null : Start(fields);
    }

    /// <summary>Returns the session of a process, or null if the process has ended.</summary>
    public static int? SessionOf(int pid) => ReadStat(pid) is [not ("Z" or "X"), _, _, var session, ..]
        ? int.Parse(session, CultureInfo.InvariantCulture) : null;

    /// <summary>
    /// Returns a pidfd of the process with this pid and start time, or null if the process has ended. A pidfd is a
    /// descriptor that never refers to a later process with the same pid.
    /// </summary>
    public static SafeFileHandle? Find(int pid, ulong startTime)
    {
        try
        {
            var pidFd = OpenPidFd(pid);
            if (StartTime(pid) == startTime)
                return pidFd;
            pidFd.Dispose();
            return null;
        }
        catch (LinuxException e) when (e.Errno is Errno.ESRCH or Errno.ENOENT or Errno.EINVAL)
        {
            // The number may now belong to a thread, for which kernels give one of the last two errors.
            return null;
        }
    }

    /// <summary>Sends a signal. Returns false if the process has ended.</summary>
    public static bool Signal(SafeHandle pidFd, int signal)
    {
        if (Libc.syscall(Syscall.pidfd_send_signal, pidFd.DangerousGetHandle(), signal, 0, 0, 0, 0) == 0)
            return true;
        var error = Libc.Error($"send signal {signal}");
        return error.Errno == Errno.ESRCH ? false : throw error;
    }

    /// <summary>
    /// Signals a child of this process. Call this only before the child's exit status was read (reaped), because its
    /// pid could then belong to another process. Returns false if this fails.
    /// </summary>
    public static bool SignalChild(int pid, int signal) => Libc.kill(pid, signal) == 0;

    /// <summary>
    /// Waits for the end of a process, which need not be a child of this process. Returns false after the timeout. A
    /// negative <paramref name="timeoutMs"/> means no limit.
    /// </summary>
    public static bool WaitForExit(SafeHandle pidFd, int timeoutMs) =>
        FileDescriptors.Poll(pidFd.Number(), PollEvents.Readable, timeoutMs) != PollEvents.None;

    /// <summary>Waits for the end of a child of this process, and returns its exit status. The kernel then forgets the
    /// child.</summary>
    public static unsafe ExitStatus Reap(SafeHandle pidFd)
    {
        const int byPidFd = 3, exited = 4;
        var info = stackalloc int[32];
        while (Libc.syscall(Syscall.waitid, byPidFd, pidFd.DangerousGetHandle(), (nint)info, exited, 0, 0) != 0)
        {
            var error = Libc.Error("wait for a child");
            if (error.Errno != Errno.EINTR)
                throw error;
        }
        return ToExitStatus(info[ChildCode], info[ChildStatus]);
    }

    /// <summary>Returns the exit status of any child that has ended. The kernel then forgets the child. If no child has
    /// ended, this returns null without waiting.</summary>
    public static unsafe (int Pid, ExitStatus Status)? ReapAny()
    {
        const int byAny = 0, exited = 4, noHang = 1;
        var info = stackalloc int[32];
        info[ChildPid] = 0;
        if (Libc.syscall(Syscall.waitid, byAny, 0, (nint)info, exited | noHang, 0, 0) != 0 || info[ChildPid] == 0)
            return null;
        return (info[ChildPid], ToExitStatus(info[ChildCode], info[ChildStatus]));
    }

    /// <summary>
    /// Returns the exit status of a process that is a child of another process. Returns null if its parent has already
    /// read the status and the kernel does not keep it, as before Linux 6.15.
    /// </summary>
    public static ExitStatus? StatusOf(SafeHandle pidFd, int pid, ulong startTime) => StatusOfZombie(pid, startTime) ?? StatusOfReaped(pidFd);

    /// <summary>
    /// Returns the exit status of a process that has ended, as long as its parent has not read the status. Otherwise
    /// returns null.
    /// </summary>
    public static ExitStatus? StatusOfZombie(int pid, ulong startTime)
    {
        var fields = ReadStat(pid);
        return fields.Length > 49 && fields[0] == "Z" && Start(fields) == startTime
            ? FromWaitStatus(int.Parse(fields[49], CultureInfo.InvariantCulture)) : null;
    }

    private static unsafe ExitStatus? StatusOfReaped(SafeHandle pidFd)
    {
        const nuint getInfo = 0xC050FF0B;
        const ulong exit = 8;
        // The call fills in a struct pidfd_info in its first version. It begins with a mask and ends with the wait
        // status.
        var info = stackalloc ulong[8];
        new Span<ulong>(info, 8).Clear();
        info[0] = exit;
        if (Libc.ioctl(pidFd.Number(), getInfo, info) != 0 || (info[0] & exit) == 0)
            return null;
        return FromWaitStatus(*(int*)((byte*)info + 60));
    }

    private static ExitStatus FromWaitStatus(int status) =>
        (status & 0x7f) == 0 ? new ExitStatus((status >> 8) & 0xff, 0) : new ExitStatus(128 + (status & 0x7f), status & 0x7f);

    private static ExitStatus ToExitStatus(int code, int status) =>
        code == 1 ? new ExitStatus(status, 0) : new ExitStatus(128 + status, status);

    private static ulong Start(string[] fields) => ulong.Parse(fields[19], CultureInfo.InvariantCulture);

    // Reads the fields after the process name, because the name may contain spaces and parentheses. Returns an empty
    // array if the process does not exist.
    private static string[] ReadStat(int pid)
    {
        try
        {
            var stat = FileSystem.ReadText($"/proc/{pid}/stat");
            return stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        }
        catch (IOException)
        {
            return [];
        }
    }
}
