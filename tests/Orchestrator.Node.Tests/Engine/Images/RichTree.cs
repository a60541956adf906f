using Orchestrator.Linux;

namespace Orchestrator.Tests.Engine.Images;

/// <summary>A directory with all kinds of files and attributes, and a description by which trees are
/// compared.</summary>
internal static class RichTree
{
    public static void Make(string root)
    {
        Directory.CreateDirectory(root + "/dir/sub");
        File.WriteAllText(root + "/file", "content");
        FileSystem.ChangeOwner(root + "/file", 1000, 2000);
        FileSystem.ChangeMode(root + "/file", 0x9ED);
        FileSystem.MakeHardLink(root + "/file", root + "/dir/hard");
        FileSystem.MakeSymbolicLink("../file", root + "/dir/soft");
        FileSystem.ChangeOwner(root + "/dir/soft", 7, 8);
        FileSystem.MakeNode(root + "/null", FileKind.CharacterDevice, 0x1B6, FileSystem.DeviceNumber(1, 3));
        FileSystem.MakeNode(root + "/disk", FileKind.BlockDevice, 0x180, FileSystem.DeviceNumber(259, 300));
        FileSystem.MakeNode(root + "/pipe", FileKind.Fifo, 0x1A4);
        File.WriteAllText(root + "/capable", "x");
        // The binary value of a file capability. The byte 0x80 is not valid UTF-8, so the value must not be treated as
        // text.
        ExtendedAttributes.Set(root + "/capable", "security.capability", [1, 0, 0, 2, 0, 4, 0, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        ExtendedAttributes.Set(root + "/dir", "user.note", [0xff, 0, 1]);
        File.WriteAllText($"{root}/{new string('n', 200)}é", "long");
        using (var sparse = File.Create(root + "/sparse"))
        {
            sparse.SetLength(1 << 20);
            sparse.Position = 500_000;
            sparse.Write("island"u8);
        }
        FileSystem.ChangeMode(root + "/dir", 0x3FF);
        foreach (var path in new[] { "/file", "/dir/soft", "/dir/sub", "/dir", "" })
            FileSystem.SetTimes(root + path, 1_000_000_000, 123_456_789);
    }

    /// <summary>Returns a line for each file, with its attributes and its content.</summary>
    public static List<string> Describe(string root) =>
        [.. Directory.EnumerateFileSystemEntries(root, "*", SearchOption.AllDirectories).Append(root).Order(StringComparer.Ordinal).Select(p => Describe(root, p))];

    private static string Describe(string root, string path)
    {
        var s = FileSystem.Status(path)!.Value;
        // Only the place of a whiteout has a meaning.
        if (s is { Kind: FileKind.CharacterDevice, DeviceOfNode: 0 })
            return $"{Path.GetRelativePath(root, path)} whiteout";
        var content = s.Kind == FileKind.Regular ? Orchestrator.Oci.Digest.Of(File.ReadAllBytes(path)).Hex : new FileInfo(path).LinkTarget;
        var attributes = string.Join(",", ExtendedAttributes.List(path).Where(n => n != "security.selinux").Order().Select(n => n + "=" + Convert.ToHexString(ExtendedAttributes.Get(path, n)!)));
        return $"{Path.GetRelativePath(root, path)} {s.Kind} {Convert.ToString(s.Permissions, 8)} {s.Uid}:{s.Gid} {s.Links} {s.DeviceOfNode} {s.ModifiedSeconds}.{s.ModifiedNanoseconds} {content} {attributes}";
    }
}
