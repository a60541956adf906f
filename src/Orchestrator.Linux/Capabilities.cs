using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux;

public static unsafe class Capabilities
{
    /// <summary>
    /// Returns the capabilities that this process may use and pass on, as a bit mask: bit n is capability n.
    /// </summary>
    public static ulong Permitted()
    {
        var header = stackalloc uint[2] { 0x20080522, 0 };
        // The kernel writes the effective, permitted and inheritable sets: first their lower 32 bits, then their upper
        // 32 bits.
        var data = stackalloc uint[6];
        Libc.Check(Libc.syscall(Syscall.capget, (nint)header, (nint)data, 0, 0, 0, 0), "capget");
        return data[1] | ((ulong)data[4] << 32);
    }
}
