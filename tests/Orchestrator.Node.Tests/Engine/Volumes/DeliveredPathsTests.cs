using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Oci.Archives;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

/// <summary>Files of a project never take the place of data, or of the machine's own files.</summary>
public sealed class DeliveredPathsTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-delivered-").FullName;

    // Each use reads the records again, as a restarted agent does.
    private DeliveredPaths Paths => new($"{_directory}/records", new PathStore($"{_directory}/mounted"));

    private string Project => $"{_directory}/shop";

    private string Config => $"{Project}/app.conf";

    private string Data => $"{Project}/data";

    public void Dispose() => FileTree.Delete(_directory);

    [Fact]
    public async Task A_file_follows_its_versions_until_somebody_changes_it()
    {
        await PlaceAsync("one");
        await PlaceAsync("two");
        Assert.Equal(("two", false), (File.ReadAllText(Config), Paths.IsOwn(Config)));

        File.WriteAllText(Config, "own");
        await PlaceAsync("three");
        Paths.RemoveUnchanged(Config);

        Assert.Equal(("own", true), (File.ReadAllText(Config), Paths.IsRewritten(Config)));
        Assert.Equal([Config], Directory.GetFileSystemEntries(Project));
    }

    [Fact]
    public async Task A_file_that_may_have_had_data_returns_only_if_the_agent_removed_it()
    {
        await PlaceAsync("one");
        Paths.RemoveUnchanged(Config);
        Assert.False(File.Exists(Config));
        await PlaceAsync("one", hasHadData: true);
        Assert.True(File.Exists(Config));

        File.Delete(Config);
        await PlaceAsync("one", hasHadData: true);

        Assert.False(File.Exists(Config));
    }

    [Fact]
    public async Task A_file_of_the_machine_stays_but_an_empty_directory_makes_room()
    {
        Directory.CreateDirectory(Config);
        await PlaceAsync("one");
        Paths.RemoveUnchanged(Config);
        File.WriteAllText(Config, "of the machine");

        await PlaceAsync("two");

        Assert.Equal(("of the machine", true), (File.ReadAllText(Config), Paths.IsOwn(Config)));
    }

    [Fact]
    public async Task A_directory_is_filled_once_and_its_parent_is_not_the_machines_own()
    {
        await FillAsync("first");
        await FillAsync("second");

        Assert.Equal([$"{Data}/first"], Directory.GetFileSystemEntries(Data));
        Assert.DoesNotContain([Project, Data, $"{Data}/first"], Paths.IsOwn);
        Assert.Equal(UnixFileMode.None, File.GetUnixFileMode(Project) & UnixFileMode.OtherExecute);
    }

    [Fact]
    public async Task A_directory_that_had_data_or_gets_some_meanwhile_is_not_filled()
    {
        await Paths.FillAsync(Data, "one", hasHadData: true, _ => Task.CompletedTask);
        Assert.False(Directory.Exists(Data));

        await Paths.FillAsync(Data, "one", hasHadData: false, _ => File.WriteAllTextAsync($"{Data}/row", ""));

        Assert.Equal([$"{Data}/row"], Directory.GetFileSystemEntries(Data));
    }

    [Fact]
    public async Task A_failed_filling_is_repeated()
    {
        await Assert.ThrowsAsync<IOException>(() => Paths.FillAsync(Data, "one", false, _ => throw new IOException()));
        await FillAsync("first");

        Assert.Equal([$"{Data}/first"], Directory.GetFileSystemEntries(Data));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_file_keeps_its_chosen_owner_and_write_bits_in_a_version_without_them(bool isRemovedBetween)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        await PlaceAsync("one", chosen: new ChosenAccess(70, 71, 0b110_110_110));
        if (isRemovedBetween)
            Paths.RemoveUnchanged(Config);

        await PlaceAsync("two");

        var status = FileSystem.Status(Config)!.Value;
        Assert.Equal((70u, 71u, 0b110_110_110u), (status.Uid, status.Gid, status.Permissions));
        Assert.Equal(("two", true), (File.ReadAllText(Config), Paths.IsUnchanged(Config)));
    }

    [Fact]
    public async Task A_modified_file_gets_a_chosen_owner_once_and_keeps_its_content()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        await PlaceAsync("one");
        File.WriteAllText(Config, "own");

        foreach (var owner in new uint[] { 70, 71 })
            await Paths.GrantAsync(Config, "two", () => Task.FromResult<ChosenAccess?>(new(owner, null, 0)));

        Assert.Equal(70u, FileSystem.Status(Config)!.Value.Uid);
        Assert.Equal(("own", true), (File.ReadAllText(Config), Paths.IsRewritten(Config)));
    }

    private Task FillAsync(string name) =>
        Paths.FillAsync(Data, name, hasHadData: false, place => File.WriteAllTextAsync($"{place}/{name}", ""));

    private Task PlaceAsync(string version, bool hasHadData = false, ChosenAccess? chosen = null) =>
        Paths.PlaceAsync(Config, version, hasHadData, async place =>
        {
            await File.WriteAllTextAsync($"{place}/file", version);
            File.SetLastWriteTimeUtc($"{place}/file", DateTime.UnixEpoch);
            File.SetUnixFileMode($"{place}/file", (UnixFileMode)0b110_100_100);
            return $"{place}/file";
        }, () => Task.FromResult(chosen));
}
