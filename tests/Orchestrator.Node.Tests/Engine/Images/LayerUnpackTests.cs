using System.Diagnostics;
using System.Formats.Tar;
using System.Globalization;
using Orchestrator.Linux;
using Orchestrator.Tests.Oci;
using Xunit;
using static Orchestrator.Tests.Oci.TestImage;

namespace Orchestrator.Tests.Engine.Images;

public sealed class LayerUnpackTests : IDisposable
{
    private readonly TemporaryStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_tree_by_gnu_tar_is_unpacked_exactly()
    {
        var source = _store.Directory.CreateSubdirectory("source").FullName;
        RichTree.Make(source);
        using var tar = Process.Start(new ProcessStartInfo("tar", ["--format=posix", "--xattrs", "--xattrs-include=*", "--sparse", "-cf", source + ".tar", "-C", source, "."]))!;
        await tar.WaitForExitAsync(TestContext.Current.CancellationToken);
        var layer = await _store.UnpackAsync(await File.ReadAllBytesAsync(source + ".tar", TestContext.Current.CancellationToken));
        Assert.Equal(RichTree.Describe(source), RichTree.Describe(layer));
        Assert.Equal(FileSystem.Status(layer + "/file")!.Value.Inode, FileSystem.Status(layer + "/dir/hard")!.Value.Inode);
        Assert.True(new FileInfo(layer + "/sparse").Length == 1 << 20);
    }

    [Fact]
    public async Task Whiteouts_become_overlayfs_own()
    {
        var layer = await _store.UnpackAsync(Tar(DirectoryEntry("d"), FileEntry("d/.wh..wh..opq"), FileEntry("d/kept"), FileEntry(".wh.gone"), FileEntry(".wh..wh.plnk")));
        Assert.Equal("y"u8.ToArray(), ExtendedAttributes.Get(layer + "/d", "trusted.overlay.opaque"));
        var gone = FileSystem.Status(layer + "/gone")!.Value;
        Assert.Equal((FileKind.CharacterDevice, 0ul), (gone.Kind, gone.DeviceOfNode));
        Assert.Equal(["d", "gone"], Directory.EnumerateFileSystemEntries(layer).Select(Path.GetFileName).Order());
        Assert.Equal(["kept"], Directory.EnumerateFileSystemEntries(layer + "/d").Select(Path.GetFileName));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_whiteout_hides_what_is_below_not_what_its_own_layer_brings(bool whiteoutFirst)
    {
        TarEntry[] bring = [DirectoryEntry("d"), FileEntry("d/f"), FileEntry("g", "new")];
        TarEntry[] hide = [FileEntry(".wh.d"), FileEntry(".wh.g")];
        var layer = await _store.UnpackAsync(Tar(whiteoutFirst ? [.. hide, .. bring] : [.. bring, .. hide]));
        Assert.True(File.Exists(layer + "/d/f"));
        Assert.Equal("new", File.ReadAllText(layer + "/g"));
        Assert.NotNull(ExtendedAttributes.Get(layer + "/d", "trusted.overlay.opaque"));
    }

    [Fact]
    public async Task A_later_entry_of_the_same_name_replaces_the_earlier()
    {
        var layer = await _store.UnpackAsync(Tar(
            LinkEntry(TarEntryType.SymbolicLink, "a", "/etc/passwd"), FileEntry("a", "mine"),
            DirectoryEntry("b"), FileEntry("b/c"), FileEntry("b", "file"),
            FileEntry("e"), DirectoryEntry("e"), FileEntry("e/f"), FileEntry("x", "1"), LinkEntry(TarEntryType.HardLink, "x", "x")));
        Assert.Equal("mine", File.ReadAllText(layer + "/a"));
        Assert.Null(new FileInfo(layer + "/a").LinkTarget);
        Assert.Equal("file", File.ReadAllText(layer + "/b"));
        Assert.True(File.Exists(layer + "/e/f"));
        Assert.Equal("1", File.ReadAllText(layer + "/x"));
    }

    [Fact]
    public async Task Directories_that_the_tar_leaves_out_are_made()
    {
        var layer = await _store.UnpackAsync(Tar(FileEntry("a/b/c", "1"), FileEntry("./a//d", "2")));
        Assert.Equal(0x1EDu, FileSystem.Status(layer + "/a/b")!.Value.Permissions);
        Assert.Equal("2", File.ReadAllText(layer + "/a/d"));
    }

    [Fact]
    public async Task Links_lead_inside_the_layer_only()
    {
        var victim = _store.Directory.CreateSubdirectory("victim").FullName;
        var layer = await _store.UnpackAsync(Tar(
            DirectoryEntry("tmp"), DirectoryEntry("in"), LinkEntry(TarEntryType.SymbolicLink, "root", "/"), LinkEntry(TarEntryType.SymbolicLink, "up", "../../../.."),
            LinkEntry(TarEntryType.SymbolicLink, "loop", "in"), FileEntry("root/tmp/evil", "1"), FileEntry("up/tmp/evil2", "2"), FileEntry("loop/f", "3"),
            LinkEntry(TarEntryType.HardLink, "hard", "up/tmp/evil")));
        Assert.Equal("1", File.ReadAllText(layer + "/tmp/evil"));
        Assert.Equal("2", File.ReadAllText(layer + "/tmp/evil2"));
        Assert.Equal("3", File.ReadAllText(layer + "/in/f"));
        Assert.False(File.Exists("/tmp/evil") || File.Exists("/tmp/evil2"));
        Assert.Empty(Directory.EnumerateFileSystemEntries(victim));
    }

    public static TheoryData<string, TarEntry[]> Attacks()
    {
        var outside = "/tmp/orc-attack-" + Guid.NewGuid();
        return new TheoryData<string, TarEntry[]>
        {
            { "contains \"..\"", [FileEntry("../evil")] },
            { "contains \"..\"", [FileEntry("a/../../evil")] },
            { "contains \"..\"", [LinkEntry(TarEntryType.HardLink, "a", "../../../../../etc/passwd")] },
            { "which this layer does not have", [LinkEntry(TarEntryType.HardLink, "a", "/etc/passwd")] },
            { "which this layer does not have", [LinkEntry(TarEntryType.SymbolicLink, "l", "/etc"), LinkEntry(TarEntryType.HardLink, "a", "l/passwd")] },
            { "leads to no directory", [LinkEntry(TarEntryType.SymbolicLink, "l", outside), FileEntry("l/evil")] },
            { "is not a directory", [FileEntry("f"), FileEntry("f/evil")] },
            { "it marks a deleted file, but does not name the file", [FileEntry(".wh...")] },
            { "root of a layer", [LinkEntry(TarEntryType.SymbolicLink, "./", "/etc")] },
        };
    }

    [Theory]
    [MemberData(nameof(Attacks))]
    public async Task An_attack_is_refused_and_leaves_nothing(string why, TarEntry[] entries)
    {
        Assert.Contains(why, await _store.RefusalAsync(Tar(entries)), StringComparison.Ordinal);
        Assert.Empty(_store.Content);
    }

    [Fact]
    public async Task A_layer_cannot_speak_to_overlayfs_itself()
    {
        var pax = new Dictionary<string, string> { ["SCHILY.xattr.trusted.overlay.redirect"] = "/secret", ["SCHILY.xattr.user.fine"] = "yes" };
        var layer = await _store.UnpackAsync(Tar(FileEntry("f", "", 0x1A4, pax)));
        Assert.Equal(["user.fine"], ExtendedAttributes.List(layer + "/f").Where(n => n != "security.selinux"));
    }

    [Fact]
    public async Task Zeros_become_holes()
    {
        var content = new string('\0', 5 << 20) + "x" + new string('\0', 3 << 20);
        var layer = await _store.UnpackAsync(Tar(FileEntry("f", content), FileEntry("short", "\0\0")));
        Assert.Equal(content, await File.ReadAllTextAsync(layer + "/f", TestContext.Current.CancellationToken));
        Assert.Equal(2, new FileInfo(layer + "/short").Length);
        using var du = Process.Start(
            new ProcessStartInfo("du", ["-k", layer + "/f"]) { RedirectStandardOutput = true })!;
        var output = await du.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.InRange(int.Parse(output.Split('\t')[0], CultureInfo.InvariantCulture), 1, 1024);
    }

    [Fact]
    public async Task A_very_deep_tree_is_unpacked_and_removed()
    {
        var entries = new List<TarEntry>();
        var deep = string.Concat(Enumerable.Repeat("d/", 600));
        entries.Add(FileEntry(deep + "f"));
        entries.Add(LinkEntry(TarEntryType.SymbolicLink, "short", deep));
        entries.Add(FileEntry("short/" + deep + "f"));
        var image = await _store.LoadAsync(Of(Tar(entries)));
        Assert.True(_store.Store.Remove(image.Digest));
        Assert.Empty(_store.Content);
    }
}
