using System.Text;
using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

/// <summary>After the last pass, the copy must equal the original, whatever programs changed between the
/// passes.</summary>
[AfterGate]
public sealed class TreePassesTests : IDisposable
{
    private readonly string _directory, _from, _to;

    public TreePassesTests()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        _directory = Directory.CreateTempSubdirectory("orc-passes-").FullName;
        _from = Directory.CreateDirectory(Path.Combine(_directory, "from")).FullName;
        _to = Directory.CreateDirectory(Path.Combine(_directory, "to")).FullName;
    }

    public void Dispose() => FileTree.Delete(_directory);

    [Fact]
    public async Task Every_kind_of_change_is_found()
    {
        foreach (var name in new[] { "same", "set-back", "grown", "deleted", "renamed", "mode", "becomes-directory", "linked", "sub/deep/file", "gone/deep/file" })
            Write(name, "before");
        Directory.CreateDirectory(At("becomes-file/with"));
        FileSystem.MakeHardLink(At("linked"), At("link"));
        FileSystem.MakeSymbolicLink("same", At("symlink"));
        using var passes = new TreePasses(_from);
        using var copy = new TreeCopy(_to);
        await PassAsync(passes, copy, isLast: false);
        Assert.Equal(Describe(_from), Describe(_to));

        var status = FileSystem.Status(At("set-back"))!.Value;
        Write("set-back", "afterw");
        FileSystem.SetTimes(At("set-back"), status.ModifiedSeconds, status.ModifiedNanoseconds);
        File.AppendAllText(At("grown"), " and after");
        File.Delete(At("deleted"));
        File.Move(At("renamed"), At("sub/moved"));
        FileSystem.ChangeMode(At("mode"), 0x180);
        File.Delete(At("becomes-directory"));
        Write("becomes-directory/file", "new");
        Directory.Delete(At("becomes-file"), recursive: true);
        Write("becomes-file", "new");
        File.AppendAllText(At("link"), " by its other name");
        Directory.Delete(At("gone"), recursive: true);
        File.Delete(At("symlink"));
        FileSystem.MakeSymbolicLink("grown", At("symlink"));
        using (var sparse = File.Create(At("sparse")))
            sparse.SetLength(64 << 20);
        ExtendedAttributes.Set(At("sub"), "user.note", "new"u8);
        await PassAsync(passes, copy, isLast: true);
        Assert.Equal(Describe(_from), Describe(_to));
        Assert.Equal(passes.Sum, copy.Sum);
        Assert.True(FileSystem.Status(Path.Combine(_to, "sparse"))!.Value.AllocatedBytes < 1 << 20);
    }

    [Fact]
    public async Task What_stays_as_it_is_is_copied_once()
    {
        Write("large", new string('x', 1 << 20));
        FileSystem.SetTimes(At("large"), 1_000_000_000, 5);
        using var passes = new TreePasses(_from);
        using var copy = new TreeCopy(_to);
        // If a file changes twice within a moment, both changes can have the same time, so passes copy recent files
        // again.
        await Task.Delay(200, TestContext.Current.CancellationToken);
        await PassAsync(passes, copy, isLast: false);
        Write("small", "x");
        passes.Begin(isLast: true);
        using var tar = new MemoryStream();
        await passes.WriteAsync(tar, isLast: true, CancellationToken.None);
        Assert.InRange(tar.Length, 1, 64 << 10);
    }

    [Fact]
    public async Task A_pass_may_find_nothing_that_has_changed()
    {
        Write("file", "x");
        using var passes = new TreePasses(_from);
        using var copy = new TreeCopy(_to);
        // If a file changes twice within a moment, both changes can have the same time, so passes copy recent files
        // again.
        await Task.Delay(200, TestContext.Current.CancellationToken);
        await PassAsync(passes, copy, isLast: false);
        await PassAsync(passes, copy, isLast: true);
        Assert.Equal(passes.Sum, copy.Sum);
        Assert.Equal(Describe(_from), Describe(_to));
    }

    private static async Task PassAsync(TreePasses passes, TreeCopy copy, bool isLast)
    {
        copy.Remove(passes.Begin(isLast));
        using var tar = new MemoryStream();
        await passes.WriteAsync(tar, isLast, CancellationToken.None);
        tar.Position = 0;
        await copy.TakeAsync(tar, CancellationToken.None);
    }

    private string At(string name) => Path.Combine(_from, name);

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(name))!);
        File.WriteAllText(At(name), text);
    }

    private static string Describe(string root)
    {
        var text = new StringBuilder();
        var names = new Dictionary<ulong, string>();
        foreach (var path in Directory.EnumerateFileSystemEntries(root, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).Prepend(root))
        {
            var status = FileSystem.Status(path)!.Value;
            var content = status.Kind switch
            {
                FileKind.Regular => $"{status.Size} {Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(path)))}",
                FileKind.SymbolicLink => new FileInfo(path).LinkTarget,
                _ => string.Join(',', ExtendedAttributes.List(path)),
            };
            // A tar archive stores times in units of 100 nanoseconds.
            var time = status.Kind == FileKind.SymbolicLink ? "" : $"{status.ModifiedSeconds}.{status.ModifiedNanoseconds / 100}";
            text.AppendLine($"{path[root.Length..]} {status.Kind} {status.Permissions:x} {time} {content} {(names.TryAdd(status.Inode, path[root.Length..]) ? "" : names[status.Inode])}");
        }
        return text.ToString();
    }
}
