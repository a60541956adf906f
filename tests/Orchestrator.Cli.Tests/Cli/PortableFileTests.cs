using Orchestrator.Cli.Building;
using Orchestrator.Cli.LocalFiles;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>The code by which orc reads and writes files on macOS and Windows agrees with that for Linux.</summary>
public sealed class PortableFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-portable-").FullName;

    public PortableFileTests()
    {
        foreach (var name in new[] { "a.txt", "empty", "src/b.cs", "src/obj/c.o", "src/obj/keep/d", "docs/é.md" })
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{Tree}/{name}")!);
            File.WriteAllText($"{Tree}/{name}", name == "empty" ? "" : name);
        }
        File.CreateSymbolicLink($"{Tree}/link", "src");
        File.CreateSymbolicLink($"{Tree}/dangling", "nothing");
        File.SetUnixFileMode($"{Tree}/a.txt", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Directory.CreateDirectory(Target);
    }

    private string Tree => $"{_directory}/tree";

    private string Target => $"{_directory}/target";

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("")]
    [InlineData("**/obj\n*.txt")]
    [InlineData("src\n!src/obj/keep")]
    [InlineData("*\n!**/*.md")]
    public void A_build_context_has_the_same_files(string ignored)
    {
        var rules = IgnoreRules.Parse(ignored, ".dockerignore");

        Assert.Equal(ListOnLinux(Tree, rules), Comparable(PortableContext.Read(Tree, rules, WantedPaths.All).Files));
    }

    [Fact]
    public void A_copied_tree_is_equal_to_its_source()
    {
        Copy(LocalEntries.Walk(LocalEntries.At(Tree), "tree"), "copy");

        Assert.Equal(ListOnLinux(Tree, IgnoreRules.None), ListOnLinux($"{Target}/copy", IgnoreRules.None));
    }

    [Theory]
    [InlineData("../escaped")]
    [InlineData("out/escaped")]
    public void An_entry_cannot_leave_the_target(string name)
    {
        File.CreateSymbolicLink($"{Target}/out", _directory);

        Assert.Throws<IOException>(() => Copy(LocalEntries.Walk(LocalEntries.At($"{Tree}/a.txt"), name), null));
        Assert.False(File.Exists($"{_directory}/escaped"));
    }

    private void Copy(IEnumerable<(FileSystemInfo, Orchestrator.Oci.Archives.TarEntry)> entries, string? name)
    {
        using var tar = new MemoryStream();
        LocalEntries.Pack(entries, tar);
        tar.Position = 0;
        new PortableUnpacker(Target, name, _ => true).Unpack(tar);
    }

    private static List<ContextFile> ListOnLinux(string path, IgnoreRules rules) =>
        Comparable(DirectoryContext.Read(path, rules, WantedPaths.All, DigestCache.Open(null, "", TimeProvider.System))
            .Files);

    private static List<ContextFile> Comparable(IEnumerable<ContextFile> files) =>
        [.. files.Select(file => new ContextFile(file) { ModifiedNs = 0 })];
}
