using Orchestrator.Oci.Runtime;

namespace Orchestrator.Runtime.Sandboxing;

/// <summary>A seccomp filter inside gVisor that refuses owners above 65535. The machine refuses them, too, but gVisor
/// drops that error for files that it shares with the machine.</summary>
internal static class OwnerFilter
{
    private const int MappedBits = 16, IdBits = 32;

    public static SeccompConfig Create() => new SeccompConfig
    {
        DefaultAction = "SCMP_ACT_ALLOW",
        Syscalls = [Refuse(["chown", "fchown", "lchown"], userIndex: 1), Refuse(["fchownat"], userIndex: 2)],
    };

    // The rule refuses a call if any condition matches, because a profile uses OR when conditions repeat an argument.
    private static SeccompRule Refuse(string[] calls, uint userIndex) => new SeccompRule
    {
        Names = calls, Action = "SCMP_ACT_ERRNO", Args = [.. HighIds(userIndex), .. HighIds(userIndex + 1)],
    };

    // A profile has no ranges, and -1 must pass, because it keeps the owner. Nearly each other high id has a set bit in
    // its upper half that a clear one follows. Of the rest, only -2 is in use, as nobody of NFS.
    private static IEnumerable<SeccompArgument> HighIds(uint index)
    {
        for (var bit = MappedBits; bit < IdBits; bit++)
        {
            var next = bit + 1 == IdBits ? MappedBits : bit + 1;
            yield return Masked(index, (1UL << bit) | (1UL << next), 1UL << bit);
        }
        yield return Masked(index, uint.MaxValue, uint.MaxValue - 1);
    }

    private static SeccompArgument Masked(uint index, ulong mask, ulong value) =>
        new SeccompArgument { Index = index, Op = "SCMP_CMP_MASKED_EQ", Value = mask, ValueTwo = value };
}
