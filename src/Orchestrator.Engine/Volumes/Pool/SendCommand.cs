using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>Reads and writes commands in a stream of <c>btrfs send</c>. The kernel's fs/btrfs/send.h has the numbers.
/// </summary>
internal static class SendCommand
{
    public const int MagicBytes = 17, HeadBytes = 10;
    public const ushort Snapshot = 2, Write = 15, Allocate = 23;
    public const ushort SizeTag = 4, PathTag = 15, OffsetTag = 18, DataTag = 19, ParentTag = 20, ModeTag = 25;

    private const int KindAt = 4, ChecksumAt = 6, TagBytes = 4, UuidBytes = 16;

    public static ushort KindOf(ReadOnlySpan<byte> command) =>
        BinaryPrimitives.ReadUInt16LittleEndian(command[KindAt..]);

    /// <summary>Returns the snapshot whose changes a stream has, or null if its beginning names none.</summary>
    public static Guid? ParentOf(ReadOnlySpan<byte> beginning)
    {
        if (beginning.Length < MagicBytes + HeadBytes || KindOf(beginning[MagicBytes..]) != Snapshot)
            return null;
        return Find(beginning[MagicBytes..], ParentTag) is { Length: UuidBytes } uuid ? new Guid(uuid) : null;
    }

    /// <summary>Returns the value of an attribute, which is empty if the command lacks it.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> command, ushort tag)
    {
        for (var rest = command[HeadBytes..]; rest.Length >= TagBytes;)
        {
            var end = TagBytes + BinaryPrimitives.ReadUInt16LittleEndian(rest[sizeof(ushort)..]);
            if (end > rest.Length)
                break;
            if (BinaryPrimitives.ReadUInt16LittleEndian(rest) == tag)
                return rest[TagBytes..end];
            rest = rest[end..];
        }
        return default;
    }

    public static byte[] Make(ushort kind, params (ushort Tag, byte[] Value)[] attributes)
    {
        var command = new byte[HeadBytes + attributes.Sum(attribute => TagBytes + attribute.Value.Length)];
        BinaryPrimitives.WriteInt32LittleEndian(command, command.Length - HeadBytes);
        BinaryPrimitives.WriteUInt16LittleEndian(command.AsSpan(KindAt), kind);
        var rest = command.AsSpan(HeadBytes);
        foreach (var (tag, value) in attributes)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(rest, tag);
            BinaryPrimitives.WriteUInt16LittleEndian(rest[sizeof(ushort)..], (ushort)value.Length);
            value.CopyTo(rest[TagBytes..]);
            rest = rest[(TagBytes + value.Length)..];
        }
        BinaryPrimitives.WriteUInt32LittleEndian(command.AsSpan(ChecksumAt), Checksum(command));
        return command;
    }

    private static uint Checksum(ReadOnlySpan<byte> command)
    {
        var sum = 0u;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(command))
            sum = BitOperations.Crc32C(sum, word);
        foreach (var single in command[^(command.Length % sizeof(ulong))..])
            sum = BitOperations.Crc32C(sum, single);
        return sum;
    }
}
