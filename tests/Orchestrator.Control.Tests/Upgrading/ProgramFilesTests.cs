using Orchestrator.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Upgrading;

public sealed class ProgramFilesTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-programs-");
    private readonly ProgramFiles _programs;

    public ProgramFilesTests()
    {
        Write("installed", "old");
        Write("release", "new");
        _programs = new(In("installed"));
    }

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void New_programs_can_be_kept()
    {
        _programs.Replace(In("release"));
        Assert.True(_programs.IsInTrial);
        Assert.True(_programs.Equal(In("release")));
        _programs.Keep();
        Assert.False(_programs.IsInTrial);
        AssertOnly("new");
    }

    [Fact]
    public void Old_programs_come_back()
    {
        _programs.Replace(In("release"));
        _programs.PutBack();
        Assert.False(_programs.IsInTrial);
        AssertOnly("old");
    }

    // Simulates a power failure after each step of ProgramFiles.Replace, which first saves and then replaces the
    // programs in the order of Names.
    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(3, 3)]
    public void After_an_interruption_the_old_programs_are_complete(int saved, int replaced)
    {
        foreach (var name in ProgramFiles.Names)
            File.Copy(In($"release/{name}"), In($"installed/{name}.new"));
        foreach (var name in ProgramFiles.Names.Take(saved))
            Orchestrator.Linux.FileSystem.MakeHardLink(In($"installed/{name}"), In($"installed/{name}.before-upgrade"));
        foreach (var name in ProgramFiles.Names.Take(replaced))
            File.Move(In($"installed/{name}.new"), In($"installed/{name}"), overwrite: true);
        Assert.Equal(saved == 3, _programs.IsInTrial);
        _programs.PutBack();
        AssertOnly("old");
    }

    [Fact]
    public void Files_of_an_earlier_trial_do_not_come_back()
    {
        _programs.Replace(In("release"));
        // Simulates a call of ProgramFiles.Keep that was interrupted after its first step.
        File.Delete(In("installed/orcd.before-upgrade"));
        _programs.PutBack();
        AssertOnly("new");
    }

    [Fact]
    public void A_copy_that_an_administrator_keeps_is_no_trial_and_stays()
    {
        File.WriteAllText(In("installed/orcd.old"), "kept");
        Assert.False(_programs.IsInTrial);
        _programs.Replace(In("release"));
        _programs.Keep();
        Assert.Equal("kept", File.ReadAllText(In("installed/orcd.old")));
    }

    [Fact]
    public void A_missing_program_changes_nothing()
    {
        File.Delete(In("release/orcd"));
        Assert.Throws<FileNotFoundException>(() => _programs.Replace(In("release")));
        _programs.PutBack();
        AssertOnly("old");
    }

    private string In(string path) => Path.Combine(_directory.FullName, path);

    private void Write(string directory, string content)
    {
        _directory.CreateSubdirectory(directory);
        foreach (var name in ProgramFiles.Names)
            File.WriteAllText(In($"{directory}/{name}"), content);
    }

    private void AssertOnly(string content)
    {
        var files = Directory.GetFiles(In("installed")).Select(f => Path.GetFileName(f));
        Assert.Equal(ProgramFiles.Names.Order(), files.Order());
        Assert.All(ProgramFiles.Names, name => Assert.Equal(content, File.ReadAllText(In($"installed/{name}"))));
    }
}
