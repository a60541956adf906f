using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux.Arm64;

/// <summary>The <see cref="KernelAbi.CloneCode"/> for arm64.</summary>
internal static class Arm64CloneCode
{
    // The register x9 points to the header of the tape (TapeHeader), and x10 to its current system call. Arguments are
    // pointers to their values, so that a call can use the result of an earlier one. A system call changes only x0.
    public static ReadOnlySpan<uint> Code =>
    [
        0xD503245F, // bti c
        0xAA0003E9, // mov x9, x0
        0xF9400128, // ldr x8, [x9]                the clone call
        0xA9408520, // ldp x0, x1, [x9, #8]
        0xA9418D22, // ldp x2, x3, [x9, #24]
        0xF9401524, // ldr x4, [x9, #40]
        0xD4000001, // svc #0
        0xB4000040, // cbz x0, child
        0xD65F03C0, // ret
        0xF940192A, // child: ldr x10, [x9, #48]
        0xF9401D2B, // next: ldr x11, [x9, #56]
        0xEB0B015F, // cmp x10, x11
        0x54000522, // b.hs exit
        0xF9400148, // ldr x8, [x10]
        0xA9408540, // ldp x0, x1, [x10, #8]
        0xA9418D42, // ldp x2, x3, [x10, #24]
        0xA9429544, // ldp x4, x5, [x10, #40]
        0xF9400000, // ldr x0, [x0]
        0xF9400021, // ldr x1, [x1]
        0xF9400042, // ldr x2, [x2]
        0xF9400063, // ldr x3, [x3]
        0xF9400084, // ldr x4, [x4]
        0xF94000A5, // ldr x5, [x5]
        0xD4000001, // svc #0
        0xB13FFC1F, // cmn x0, #4095
        0x54000102, // b.hs failed
        0xF9401D4B, // ldr x11, [x10, #56]
        0xF9000160, // str x0, [x11]               the result
        0xB4000060, // cbz x0, zero
        0xF940214A, // ldr x10, [x10, #64]
        0x17FFFFEC, // b next
        0xF940394A, // zero: ldr x10, [x10, #112]
        0x17FFFFEA, // b next
        0xCB0003E0, // failed: neg x0, x0          errno
        0xF100FC1F, // cmp x0, #63
        0x54000168, // b.hi report
        0xF940254B, // ldr x11, [x10, #72]
        0x9AC0256B, // lsr x11, x11, x0
        0x370000CB, // tbnz x11, #0, first
        0xF9402D4B, // ldr x11, [x10, #88]
        0x9AC0256B, // lsr x11, x11, x0
        0x360000AB, // tbz x11, #0, report
        0xF940314A, // ldr x10, [x10, #96]
        0x17FFFFDF, // b next
        0xF940294A, // first: ldr x10, [x10, #80]
        0x17FFFFDD, // b next
        0xF940354B, // report: ldr x11, [x10, #104]
        0xA904812B, // stp x11, x0, [x9, #72]
        0xD2800808, // mov x8, #64                 write
        0xF9402120, // ldr x0, [x9, #64]
        0x91012121, // add x1, x9, #72
        0xD2800202, // mov x2, #16
        0xD4000001, // svc #0
        0xD2800BC8, // exit: mov x8, #94           exit_group
        0xD2800FE0, // mov x0, #127
        0xD4000001, // svc #0
    ];
}
