using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux;

/// <summary>The machine's user and group ids that a user namespace has as 0 to 65535. The default value stands for the
/// machine's own ids, and changes nothing.</summary>
public readonly record struct IdRange(uint First)
{
    public const uint Size = 65536, Nobody = 65534;

    private const int GetSecureBits = 27, SetSecureBits = 28, NoSetUidFixup = 4;

    /// <exception cref="IOException">The id is too high.</exception>
    public uint ToOutside(uint id) => First == 0 || id < Size ? First + id
        : throw new IOException($"the id {id} is too high, because an isolated container has the ids up to {Size - 1}");

    public uint ToInside(uint id) => First == 0 || Contains(id) ? id - First : Nobody;

    public bool Contains(uint id) => id >= First && id - First < Size;

    /// <summary>Creates a file as the range's root, because a mapped mount takes no files of other users. The work must
    /// start no thread, which would keep these ids.</summary>
    public T CreateAsRoot<T>(Func<T> create)
    {
        if (First == 0)
            return create();
        var bits = Control(GetSecureBits, 0);
        Control(SetSecureBits, bits | NoSetUidFixup);
        var (uid, gid) = (Libc.setfsuid(First), Libc.setfsgid(First));
        try
        {
            return create();
        }
        finally
        {
            _ = Libc.setfsuid(uid);
            _ = Libc.setfsgid(gid);
            Control(SetSecureBits, bits);
        }
    }

    private static nint Control(int option, nint value) =>
        (nint)Libc.Check(Libc.syscall(Syscall.prctl, option, value, 0, 0, 0, 0), "keep the capabilities");
}
