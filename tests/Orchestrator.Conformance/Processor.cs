using System.Runtime.InteropServices;

namespace Orchestrator.Conformance;

/// <summary>The names of this machine's processor. They are independent of the tables that are tested.</summary>
internal static class Processor
{
    public static bool IsArm { get; } = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    /// <summary>The name that `uname -m` prints for 32-bit programs.</summary>
    public static string Name32 => IsArm ? "armv8l" : "i686";

    /// <summary>The architectures for seccomp, with that of ordinary programs first.</summary>
    public static string[] All =>
        IsArm ? ["SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"] : ["SCMP_ARCH_X86_64", "SCMP_ARCH_X86", "SCMP_ARCH_X32"];

    public static string Native => All[0];
}
