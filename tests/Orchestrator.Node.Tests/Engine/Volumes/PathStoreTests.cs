using Orchestrator.Agent.Replicas;
using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

/// <summary>The directory of a bind mount is replaced whole or not at all, and its loss is noticed.</summary>
public sealed class PathStoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-paths-").FullName;
    private readonly PathStore _store;
    private readonly string _data;

    public PathStoreTests()
    {
        _store = new(Path.Combine(_directory, "records"));
        _data = Directory.CreateDirectory(Path.Combine(_directory, "data")).FullName;
    }

    public void Dispose() => FileTree.Delete(_directory);

    [Fact]
    public async Task New_files_replace_the_old_ones_only_when_the_cluster_has_decided()
    {
        await File.WriteAllTextAsync(Path.Combine(_data, "old"), "", TestContext.Current.CancellationToken);
        await ArriveAsync("first", "declined");
        await ArriveAsync("second", "new");
        new PathArrival(_data, "first").Delete();
        Assert.Contains("old", Names());

        _store.Settle(_data, "second");
        _store.Settle(_data, "second");

        Assert.Equal(["new"], Names());
    }

    [Fact]
    public async Task A_backup_that_contains_an_interrupted_arrival_is_restored_without_it()
    {
        const string Remains = ".orc-arrival.first.complete";
        await ArriveAsync("first", "interrupted");
        await _store.TakeAsync(_data, "second", async directory =>
        {
            Directory.CreateDirectory(Path.Combine(directory, Remains, "new"));
            await File.WriteAllTextAsync(Path.Combine(directory, "saved"), "");
            return 0;
        });

        _store.Settle(_data, "second");

        Assert.Equal([Remains, "saved"], Names().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_check_creates_nothing_and_finds_a_file_in_the_way()
    {
        File.WriteAllText(Path.Combine(_data, "file"), "");

        PathArrival.Check(Path.Combine(_data, "media/photos"));

        Assert.Throws<ContainerException>(() => PathArrival.Check(Path.Combine(_data, "file/photos")));
        Assert.Equal(["file"], Names());
    }

    [Fact]
    public async Task A_failed_transfer_leaves_nothing()
    {
        await Assert.ThrowsAsync<IOException>(() => _store.TakeAsync<int>(_data, "id", _ => throw new IOException()));

        Assert.Empty(Names());
    }

    [Fact]
    public void An_empty_directory_is_accepted_only_if_the_service_has_left_it_so()
    {
        Assert.Throws<ContainerException>(() => _store.Settle(_data, ""));
        _store.Note(_data);
        _store.Settle(_data, "");

        Directory.Move(_data, _data + ".unmounted");
        Assert.Throws<ContainerException>(() => _store.Settle(_data, ""));
        Directory.CreateDirectory(_data);
        Assert.Throws<ContainerException>(() => _store.Settle(_data, ""));
    }

    [Fact]
    public async Task A_single_file_ties_its_replica_once_it_has_changed()
    {
        var (paths, file) = (new BindPaths(_store, _ => false), Path.Combine(_data, "app.conf"));
        await File.WriteAllTextAsync(file, "", TestContext.Current.CancellationToken);
        paths.Note(Replica(file, _data), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        Assert.Equal((PathKind.PathUnchangedFile, PathKind.PathLocal), (paths.Kinds[file], paths.Kinds[_data]));

        await Wait.UntilAsync(() =>
        {
            File.AppendAllText(file, "a row");
            return paths.Kinds[file] == PathKind.PathChangedFile;
        });
    }

    [Fact]
    public void A_changed_file_is_found_at_the_end_even_by_a_restarted_agent()
    {
        var file = Path.Combine(_data, "state");
        File.WriteAllText(file, "saved");

        Assert.Equal([file], new BindPaths(_store, _ => false).FindChangedFiles(Replica(file, _data), createdMs: 1));
        Assert.Empty(new BindPaths(_store, _ => true).FindChangedFiles(Replica(file, _data), createdMs: 1));
    }

    [Fact]
    public void The_empty_mount_point_of_a_shared_path_is_refused()
    {
        var replica = Replica(_data);
        replica.SharedPaths.Add(_data);

        var refused = Assert.Throws<ContainerException>(() => new BindPaths(_store, _ => false).Check(replica));

        Assert.Contains("mount or copy them here", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_parent_keeps_other_users_out()
    {
        var before = File.GetUnixFileMode(_data);

        await _store.TakeAsync(Path.Combine(_data, "client/rows"), "first", _ => Task.FromResult(0));

        Assert.False(File.GetUnixFileMode(Path.Combine(_data, "client")).HasFlag(UnixFileMode.OtherExecute));
        Assert.Equal(before, File.GetUnixFileMode(_data));
    }

    [Fact]
    public void Empty_directories_below_a_mount_point_do_not_pass_for_the_disk()
    {
        _store.Note(_data);
        Directory.Move(_data, _data + ".unmounted");
        var inner = Directory.CreateDirectory(Path.Combine(_data, "downloads/films")).FullName;

        Assert.Throws<ContainerException>(() => _store.Settle(_data, ""));
        File.WriteAllText(Path.Combine(inner, "copied"), "");
        _store.Settle(_data, "");
    }

    private static Assignment Replica(params string[] paths) => new()
    {
        Spec = new()
        {
            Container = new() { Mounts = { paths.Select(p => new MountSpec { Type = MountType.Bind, Source = p }) } },
        },
    };

    private IEnumerable<string?> Names() => Directory.GetFileSystemEntries(_data).Select(Path.GetFileName);

    private Task<int> ArriveAsync(string id, string file) => _store.TakeAsync(_data, id, async directory =>
    {
        await File.WriteAllTextAsync(Path.Combine(directory, file), "");
        return 0;
    });
}
