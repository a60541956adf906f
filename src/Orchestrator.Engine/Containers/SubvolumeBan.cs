using Orchestrator.Oci.Runtime;

namespace Orchestrator.Engine.Containers;

/// <summary>Keeps programs from making subvolumes in the pool, because no snapshot of the volume has their files.
/// </summary>
internal static class SubvolumeBan
{
    // Other file systems answer with ENOTTY, so programs then make a plain directory.
    private const uint NoSuchCall = 25;

    // These are both versions of BTRFS_IOC_SUBVOL_CREATE and BTRFS_IOC_SNAP_CREATE. They are the same with 32 bits.
    private static readonly ulong[] s_calls = [0x5000940E, 0x50009418, 0x50009401, 0x50009417];

    /// <summary>The rules come first, because the first rule that matches decides.</summary>
    public static SeccompConfig AddTo(SeccompConfig filter) =>
        filter with { Syscalls = [.. s_calls.Select(Refuse), .. filter.Syscalls] };

    // The kernel ignores the upper half of the argument.
    private static SeccompRule Refuse(ulong call) => new()
    {
        Names = ["ioctl"], Action = "SCMP_ACT_ERRNO", ErrnoRet = NoSuchCall,
        Args = [new SeccompArgument { Index = 1, Op = "SCMP_CMP_MASKED_EQ", Value = uint.MaxValue, ValueTwo = call }],
    };
}
