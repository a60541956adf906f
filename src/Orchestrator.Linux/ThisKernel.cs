using System.Runtime.InteropServices;
using Orchestrator.Linux.Abi;
using Orchestrator.Linux.Arm64;
using Orchestrator.Linux.X64;

namespace Orchestrator.Linux;

/// <summary>Gives the kernel's values for the processor on which this program runs.</summary>
public static class ThisKernel
{
    private const OpenFlags Differing = OpenFlags.Directory | OpenFlags.NoFollow;

    public static KernelAbi Abi { get; } = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => new X64Abi(),
        Architecture.Arm64 => new Arm64Abi(),
        _ => throw new PlatformNotSupportedException("Orchestrator needs an x86-64 or arm64 processor"),
    };

    /// <summary>Returns the flags as the kernel expects them. A cast would be wrong on some processors.</summary>
    public static int Bits(this OpenFlags flags) => flags.Bits(Abi);

    internal static int Bits(this OpenFlags flags, KernelAbi abi) => (int)(flags & ~Differing)
        | (flags.HasFlag(OpenFlags.Directory) ? abi.OpenDirectory : 0)
        | (flags.HasFlag(OpenFlags.NoFollow) ? abi.OpenNoFollow : 0);
}
