using System.Text;

namespace Orchestrator.Oci.Archives;

/// <summary>Encodes the header of a tar entry as POSIX ustar. A PAX header comes before it if a value does not fit
/// there, or if the entry has extended attributes.</summary>
internal static class TarHeaderWriter
{
    private const int NameLengthMax = 100;
    private const long SmallNumberMax = 0x1FFFFF, LargeNumberMax = 0x1FFFFFFFF;
    private const uint ReadableByAll = 0x1A4;

    /// <exception cref="InvalidDataException">The entry cannot be expressed.</exception>
    public static byte[] Write(TarEntry entry)
    {
        var name = entry is { Kind: TarEntryKind.Directory, Name: not [.., (byte)'/'] }
            ? [.. entry.Name, (byte)'/'] : entry.Name;
        var header = Header(TypeFlag(entry.Kind), name, entry);
        var pax = PaxOf(entry, name);
        if (pax.Length == 0)
            return header;
        // Readers ignore this name, but it must not depend on the process, because equal trees need equal digests.
        var paxHeader = Header('x', "PaxHeaders.0"u8, new TarEntry
        {
            Kind = TarEntryKind.Regular,
            Name = [],
            LinkName = [],
            Mode = ReadableByAll,
            Uid = 0,
            Gid = 0,
            ModifiedSeconds = 0,
            Size = pax.Length,
        });
        return [.. paxHeader, .. pax, .. new byte[-pax.Length & (TarReader.BlockSize - 1)], .. header];
    }

    private static byte[] PaxOf(TarEntry entry, byte[] name)
    {
        var pax = new PaxRecordWriter();
        if (!Fits(name))
            pax.Add("path", name);
        if (!Fits(entry.LinkName))
            pax.Add("linkpath", entry.LinkName);
        if (entry.Uid > SmallNumberMax)
            pax.Add("uid", entry.Uid);
        if (entry.Gid > SmallNumberMax)
            pax.Add("gid", entry.Gid);
        if (SizeOf(entry) > LargeNumberMax)
            pax.Add("size", entry.Size);
        if (entry.ModifiedNanoseconds > 0 || entry.ModifiedSeconds is < 0 or > LargeNumberMax)
            pax.Add("mtime", entry.ModifiedSeconds + (entry.ModifiedNanoseconds / 1_000_000_000m));
        foreach (var (attribute, value) in entry.ExtendedAttributes.OrderBy(a => a.Name, StringComparer.Ordinal))
        {
            if (attribute.Contains('=', StringComparison.Ordinal))
                throw new InvalidDataException(
                    $"{entry.DisplayName} has the extended attribute \"{attribute}\"; a tar cannot have a name with =");
            pax.Add(PaxRecords.AttributePrefix + attribute, value);
        }
        foreach (var (key, value) in entry.FurtherRecords)
            pax.Add(key, value);
        return pax.ToArray();
    }

    private static byte[] Header(char typeFlag, ReadOnlySpan<byte> name, TarEntry entry)
    {
        var block = new byte[TarReader.BlockSize];
        name[..Math.Min(name.Length, NameLengthMax)].CopyTo(block);
        entry.LinkName.AsSpan(0, Math.Min(entry.LinkName.Length, NameLengthMax)).CopyTo(block.AsSpan(157));
        PutNumber(block.AsSpan(100, 8), entry.Mode);
        PutNumber(block.AsSpan(108, 8), entry.Uid);
        PutNumber(block.AsSpan(116, 8), entry.Gid);
        PutNumber(block.AsSpan(124, 12), SizeOf(entry));
        PutNumber(block.AsSpan(136, 12), entry.ModifiedSeconds);
        block[156] = (byte)typeFlag;
        "ustar\000"u8.CopyTo(block.AsSpan(257));
        PutNumber(block.AsSpan(329, 8), entry.DeviceMajor);
        PutNumber(block.AsSpan(337, 8), entry.DeviceMinor);
        block.AsSpan(148, 8).Fill((byte)' ');
        // The checksum has six digits, a NUL and a blank, and the blank is there already.
        PutNumber(block.AsSpan(148, 7), block.Sum(b => (long)b));
        return block;
    }

    /// <summary>Writes octal digits and a NUL. A number that does not fit becomes 0, because the PAX header has
    /// it.</summary>
    private static void PutNumber(Span<byte> field, long number)
    {
        var digits = field.Length - 1;
        var fits = number >= 0 && number >> (3 * digits) == 0;
        var text = Convert.ToString(fits ? number : 0, 8).PadLeft(digits, '0');
        Encoding.ASCII.GetBytes(text, field);
        field[digits] = 0;
    }

    private static long SizeOf(TarEntry entry) => entry.Kind == TarEntryKind.Regular ? entry.Size : 0;

    private static bool Fits(ReadOnlySpan<byte> name) => name.Length <= NameLengthMax && Ascii.IsValid(name);

    private static char TypeFlag(TarEntryKind kind) => kind switch
    {
        TarEntryKind.Regular => '0',
        TarEntryKind.HardLink => '1',
        TarEntryKind.SymbolicLink => '2',
        TarEntryKind.CharacterDevice => '3',
        TarEntryKind.BlockDevice => '4',
        TarEntryKind.Directory => '5',
        _ => '6',
    };
}
