using System.Buffers.Binary;
using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Oci.Archives;

/// <summary>Gives extended attributes the form in which GNU tar writes and reads them.</summary>
internal static partial class AttributeRecords
{
    private const int AclHeadBytes = 4, AclEntryBytes = 8;

    public static string EncodeName(string name) => Escape().Replace(name, "%25").Replace("=", "%3D");

    public static string DecodeName(string name) => name.Replace("%3D", "=").Replace("%25", "%");

    /// <summary>Returns the records with the text of access lists. With <c>--acls</c>, GNU tar would otherwise remove
    /// the lists that it has restored as attributes.</summary>
    public static IEnumerable<(string Key, byte[] Value)> OfAccessLists(
        IEnumerable<(string Name, byte[] Value)> attributes) =>
        from attribute in attributes
        where attribute.Name is "system.posix_acl_access" or "system.posix_acl_default"
        let text = string.Concat(attribute.Value.Skip(AclHeadBytes).Chunk(AclEntryBytes).Select(DescribeEntry))
        select ($"SCHILY.acl.{attribute.Name.Split('_')[^1]}", Encoding.ASCII.GetBytes(text));

    // The kernel stores an entry as its kind, its rights, and the id of a user or group.
    private static string DescribeEntry(byte[] entry)
    {
        var id = BinaryPrimitives.ReadUInt32LittleEndian(entry.AsSpan(4));
        var holder = entry[0] switch
        {
            0x01 => "user:",
            0x02 => $"user:{id}",
            0x04 => "group:",
            0x08 => $"group:{id}",
            0x10 => "mask:",
            _ => "other:",
        };
        var rights = "rwx".Select((letter, index) => (entry[2] & (4 >> index)) == 0 ? '-' : letter);
        return $"{holder}:{string.Concat(rights)}\n";
    }

    // Other percent signs stay, because most other readers decode nothing.
    [GeneratedRegex("%(?=25|3D)")]
    private static partial Regex Escape();
}
