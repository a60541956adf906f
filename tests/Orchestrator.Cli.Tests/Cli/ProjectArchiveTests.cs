using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Model.ProjectFiles;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>An archive depends only on the content of a project, and has nothing from outside it.</summary>
public sealed class ProjectArchiveTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-project-").FullName;

    public ProjectArchiveTests()
    {
        Directory.CreateDirectory($"{Project}/conf");
        File.WriteAllText($"{Project}/conf/a", "one");
        File.WriteAllText($"{_directory}/outside", "private");
    }

    private string Project => $"{_directory}/shop";

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Times_do_not_change_the_archive_but_contents_and_modes_do()
    {
        var first = Pack("conf");
        File.SetLastWriteTimeUtc($"{Project}/conf/a", DateTime.UnixEpoch);
        Assert.Equal(first, Pack("conf"));

        File.WriteAllText($"{Project}/conf/a", "two");
        var second = Pack("conf");
        File.SetUnixFileMode($"{Project}/conf/a", UnixFileMode.UserRead | UnixFileMode.UserExecute);

        Assert.NotEqual(first, second);
        Assert.NotEqual(second, Pack("conf"));
    }

    [Theory]
    [InlineData("link", "../outside", "link", "leaves the project")]
    [InlineData("link", "..", "link/outside", "leaves the project")]
    [InlineData("conf/link", "../../outside", "conf", "leaves the project")]
    [InlineData("conf/link", "/no/such/file", "conf", "leaves the project")]
    [InlineData("conf/link", "link", "conf", "form a circle")]
    public void A_link_that_leaves_the_project_is_refused(string link, string target, string mounted, string error)
    {
        File.CreateSymbolicLink($"{Project}/{link}", target);

        Assert.Contains(error, Assert.Throws<IOException>(() => Pack(mounted)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_mounted_link_within_the_project_is_followed()
    {
        File.CreateSymbolicLink($"{Project}/current", "conf");

        Assert.Equal(Pack("conf/a"), Pack("current/a"));
    }

    [Fact]
    public void A_huge_directory_is_refused_with_the_limit()
    {
        using (var file = File.Create($"{Project}/conf/huge"))
            file.SetLength(FileLimits.BytesMost * 100L);

        Assert.Contains("more than 64 MiB", Assert.Throws<IOException>(() => Pack("conf")).Message);
    }

    [Theory, InlineData(".git", false), InlineData("conf/.git", true)]
    public void Only_the_repository_of_the_project_itself_is_left_out(string repository, bool isSent)
    {
        var before = Pack("");

        Directory.CreateDirectory($"{Project}/{repository}");
        File.WriteAllText($"{Project}/{repository}/config", "url = https://ann@git.test:8443/shop");

        Assert.Equal(isSent, !before.SequenceEqual(Pack("")));
    }

    [Theory]
    [InlineData(".git", "extraheader = AUTHORIZATION: basic hunter2")]
    [InlineData(".git/modules/theme", "url = https://ci:hunter2@git.test/theme")]
    [InlineData(".git", "url = https://hunter2_0123456789012345678901234567@git.test/theme")]
    public void The_login_of_an_inner_repository_is_not_sent(string repository, string line)
    {
        Directory.CreateDirectory($"{Project}/conf/{repository}");
        File.WriteAllText($"{Project}/conf/{repository}/config", line);

        var refusal = Assert.Throws<IOException>(() => Pack("conf"));

        Assert.Contains("has a login for Git", refusal.Message);
        Assert.DoesNotContain("hunter2", refusal.Message);
    }

    private byte[] Pack(string path) => ProjectArchive.Pack($"{Project}/{path}", Project);
}
