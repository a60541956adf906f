using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux.X64;

public sealed class X64Abi : KernelAbi
{
    private const uint AuditX64 = 0xC000003E, AuditI386 = 0x40000003, X32Bit = 0x40000000;

    public override string Name => "amd64";

    public override int OpenDirectory => 0x10000;

    public override int OpenNoFollow => 0x20000;

    public override int EpollDataOffset => 4;

    public override ReadOnlySpan<byte> CloneCode => X64CloneCode.Code;

    public override int Number(Syscall systemCall) => X64Numbers.Of(systemCall);

    public override IReadOnlyList<CallTable> CallTables()
    {
        var native = new CallNames(0, X64CallNames.Native);
        var ownOfX32 = new CallNames(512, X64CallNames.OwnOfX32);
        return
        [
            new CallTable("SCMP_ARCH_X86_64", AuditX64, 0, [native, CallNames.Common]),
            new CallTable("SCMP_ARCH_X86", AuditI386, 0, [new CallNames(0, X64CallNames.I386), CallNames.Common])
            {
                Is32Bit = true,
                Multiplexers =
                [
                    ("socketcall", new CallNames(1, X64CallNames.ThroughSocketcall)),
                    ("ipc", new CallNames(1, X64CallNames.ThroughIpc)),
                ],
            },
            new CallTable("SCMP_ARCH_X32", AuditX64, X32Bit, [native, CallNames.Common, ownOfX32])
            {
                Missing = X64CallNames.NotOfX32,
            },
        ];
    }
}
