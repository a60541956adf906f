using System.Runtime.InteropServices;
using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux.Arm64;

public sealed class Arm64Abi : KernelAbi
{
    private const uint AuditArm64 = 0xC00000B7, AuditArm = 0x40000028, PrivateBase = 0xF0000;

    public override string Name => "arm64";

    public override int OpenDirectory => 0x4000;

    public override int OpenNoFollow => 0x8000;

    public override int EpollDataOffset => 8;

    public override ReadOnlySpan<byte> CloneCode => MemoryMarshal.AsBytes(Arm64CloneCode.Code);

    public override int Number(Syscall systemCall) => Arm64Numbers.Of(systemCall);

    public override IReadOnlyList<CallTable> CallTables() =>
    [
        new CallTable("SCMP_ARCH_AARCH64", AuditArm64, 0, [new CallNames(0, Arm64CallNames.Native), CallNames.Common]),
        Arm(0, new CallNames(0, Arm64CallNames.Arm), CallNames.Common),
        Arm(PrivateBase, new CallNames(0, Arm64CallNames.PrivateOfArm)),
    ];

    private static CallTable Arm(uint first, params CallNames[] names) =>
        new CallTable("SCMP_ARCH_ARM", AuditArm, first, names) { Is32Bit = true };
}
