using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

public sealed class RootFilesTests : IDisposable
{
    private readonly string _top = Directory.CreateTempSubdirectory("orc-owners-").FullName;

    public void Dispose() => Directory.Delete(_top, recursive: true);

    [Fact]
    public void The_first_user_gets_the_files_of_root_but_nothing_behind_a_link()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "changing owners needs root");
        string[] names = ["data", "data/inner", "data/inner/file", "data/foreign", "outside"];
        Directory.CreateDirectory($"{_top}/data/inner");
        File.WriteAllText($"{_top}/data/inner/file", "");
        FileSystem.ChangeOwner(Directory.CreateDirectory($"{_top}/data/foreign").FullName, 7, 7);
        File.CreateSymbolicLink($"{_top}/data/link", Directory.CreateDirectory($"{_top}/outside").FullName);

        RootFiles.Give($"{_top}/data/", 1000, 1000);
        RootFiles.Give($"{_top}/data", 2000, 2000);
        RootFiles.Give($"{_top}/data/link", 2000, 2000);

        Assert.Equal([1000u, 1000, 1000, 7, 0], names.Select(name => FileSystem.Status($"{_top}/{name}")!.Value.Uid));
    }
}
