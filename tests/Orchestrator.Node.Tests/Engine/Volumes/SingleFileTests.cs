using System.Formats.Tar;
using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

public sealed class SingleFileTests : IDisposable
{
    private readonly string _top = Directory.CreateTempSubdirectory("orc-file-").FullName;
    private readonly VolumeStore _store;

    public SingleFileTests()
    {
        _store = new VolumeStore(Directory.CreateDirectory($"{_top}/volumes").FullName);
        Directory.CreateDirectory($"{_top}/shop");
        File.WriteAllText(Database, "monday");
        File.WriteAllText($"{_top}/shop/.env", "a password");
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Database => $"{_top}/shop/app.db";

    public void Dispose() => Directory.Delete(_top, recursive: true);

    [Fact]
    public async Task The_archive_has_none_of_the_neighbours()
    {
        using var reader = new TarReader(await PackAsync(Database));

        var names = new List<string>();
        while (await reader.GetNextEntryAsync(cancellationToken: Stop) is { } entry)
            names.Add(entry.Name.TrimEnd('/'));

        Assert.Equal([".", "./app.db"], names);
    }

    [Fact]
    public async Task The_file_changes_only_at_the_switch_and_the_former_one_goes_to_the_trash()
    {
        var tar = await PackAsync(Database);
        await File.WriteAllTextAsync(Database, "tuesday", Stop);

        await _store.TakeAsync(Database, "one", tar, Stop);
        Assert.Equal("tuesday", await File.ReadAllTextAsync(Database, Stop));
        _store.Settle(Database, "one");
        _store.Settle(Database, "one");

        Assert.Equal("monday", await File.ReadAllTextAsync(Database, Stop));
        var trash = _store.ReplacedFiles.PathOf(Assert.Single(_store.ReplacedFiles.List()).Id);
        Assert.Equal("tuesday", await File.ReadAllTextAsync($"{trash}/app.db", Stop));
        Assert.Equal([$"{_top}/shop/.env", Database], Directory.GetFileSystemEntries($"{_top}/shop").Order());
    }

    [Fact]
    public async Task A_new_machine_gets_a_file_and_no_directory()
    {
        var target = $"{_top}/elsewhere/app.db";
        _store.Paths.ExpectFile(target, "one");

        await _store.TakeAsync(target, "one", await PackAsync(Database), Stop);
        _store.Settle(target, "one");

        Assert.Equal("monday", await File.ReadAllTextAsync(target, Stop));
    }

    [Fact]
    public async Task The_archive_of_a_directory_is_refused_and_changes_nothing()
    {
        var tar = await PackAsync($"{_top}/shop");

        var refusal = await Assert.ThrowsAsync<ContainerException>(() => _store.TakeAsync(Database, "one", tar, Stop));

        Assert.Contains("exactly one file", refusal.Message);
        Assert.Equal(2, Directory.GetFileSystemEntries($"{_top}/shop").Length);
    }

    private static async Task<MemoryStream> PackAsync(string path)
    {
        var tar = new MemoryStream();
        await VolumeStore.PackDirectoryAsync(path, tar, Stop);
        tar.Position = 0;
        return tar;
    }
}
