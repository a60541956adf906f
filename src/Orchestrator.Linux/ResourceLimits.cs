using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux;

public static unsafe class ResourceLimits
{
    /// <summary>
    /// Raises the hard limit of a process and does not change its soft limit. Returns false if the kernel refuses.
    /// </summary>
    public static bool RaiseHard(int pid, int resource, ulong hard)
    {
        var limits = stackalloc ulong[2];
        if (Libc.syscall(Syscall.prlimit64, pid, resource, 0, (nint)limits, 0, 0) != 0)
            return false;
        if (limits[1] >= hard)
            return true;
        limits[1] = hard;
        return Libc.syscall(Syscall.prlimit64, pid, resource, (nint)limits, 0, 0, 0) == 0;
    }
}
