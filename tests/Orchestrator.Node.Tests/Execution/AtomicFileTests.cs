using Orchestrator.Execution;
using Xunit;

namespace Orchestrator.Tests.Execution;

/// <summary>A reader sees the old content or the new one, and no draft stays.</summary>
public sealed class AtomicFileTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-atomic");

    private string Target => Path.Combine(_directory.FullName, "file");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData(false, "old")]
    [InlineData(true, "new")]
    public void Only_a_commit_replaces_the_file(bool commits, string content)
    {
        AtomicFile.Write(Target, "old"u8);

        using (var file = new AtomicFile(Target))
        {
            file.Content.Write("new"u8);
            Assert.Equal("old", File.ReadAllText(Target));
            if (commits)
                file.Commit();
        }

        Assert.Equal(content, File.ReadAllText(Target));
        Assert.Equal(["file"], _directory.GetFiles().Select(file => file.Name));
    }

    [Fact]
    public void A_link_in_the_place_of_the_draft_is_not_followed()
    {
        var other = Path.Combine(_directory.FullName, "other");
        File.WriteAllText(other, "untouched");
        File.CreateSymbolicLink(Target + ".new", other);

        AtomicFile.WriteUnflushed(Target, "secret"u8, AtomicFile.OwnerReads);

        Assert.Equal(("untouched", "secret"), (File.ReadAllText(other), File.ReadAllText(Target)));
        Assert.Equal(UnixFileMode.UserRead, File.GetUnixFileMode(Target));
    }

    [Fact]
    public void A_commit_that_fails_leaves_no_draft()
    {
        Directory.CreateDirectory(Target);

        Assert.ThrowsAny<IOException>(() => AtomicFile.Write(Target, "new"u8));

        Assert.Empty(_directory.GetFiles());
    }
}
