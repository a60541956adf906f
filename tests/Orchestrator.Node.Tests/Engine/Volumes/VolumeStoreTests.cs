using System.Text;
using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

/// <summary>Tests copies of whole volumes, and volumes whose files are mounted from elsewhere.</summary>
public sealed class VolumeStoreTests : IDisposable
{
    private const string Container = "c1", Other = "c2";

    private readonly string _directory, _outside;
    private readonly VolumeStore _store;

    public VolumeStoreTests()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        _directory = Directory.CreateTempSubdirectory("orc-volumes-").FullName;
        _store = new(Path.Combine(_directory, "volumes"));
        _outside = Directory.CreateDirectory(Path.Combine(_directory, "outside")).FullName;
    }

    public void Dispose()
    {
        foreach (var mount in Mounts.Read().Where(m => m.Path.StartsWith(_directory, StringComparison.Ordinal)).Reverse().ToList())
            Mounts.Unmount(mount.Path);
        FileTree.Delete(_directory);
    }

    [Fact]
    public void Files_from_before_an_arrival_are_not_called_missing()
    {
        Ensure("old");

        var refusal = Assert.Throws<ContainerException>(() => _store.Settle("old", "a1"));

        Assert.EndsWith("`orc volume keep old`", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_volume_arrives_as_it_was_and_takes_its_place_only_when_it_is_said_to_be_the_one()
    {
        var source = Ensure("from");
        Fill(source);
        using var tar = new MemoryStream();
        var sent = await VolumeStore.PackDirectoryAsync(_store.PathOf("from"), tar, CancellationToken.None);
        File.WriteAllText(Path.Combine(Ensure("to"), "old"), "in charge");
        tar.Position = 0;
        Assert.Equal(sent, await _store.TakeAsync("to", "a1", tar, CancellationToken.None));
        Assert.Equal("in charge", File.ReadAllText(Path.Combine(Ensure("to"), "old")));
        _store.Settle("to", "a1");
        Check(_store.PathOf("to"), source);
        Assert.Equal(["from", "to"], _store.Names.Order());
        var kept = Assert.Single(_store.ReplacedFiles.List()).Id;
        Assert.Equal("in charge", File.ReadAllText(Path.Combine(_store.ReplacedFiles.PathOf(kept), "old")));
        _store.ReplacedFiles.Delete(kept);
        Assert.Equal(2, Directory.GetFileSystemEntries(Path.Combine(_directory, "volumes")).Length);
    }

    [Fact]
    public async Task A_tar_that_ends_early_leaves_nothing()
    {
        Fill(Ensure("from"));
        using var tar = new MemoryStream();
        await VolumeStore.PackDirectoryAsync(_store.PathOf("from"), tar, CancellationToken.None);
        foreach (var length in new[] { 700, tar.Length / 2, tar.Length - 1024 })
            await Assert.ThrowsAsync<ContainerException>(() => _store.TakeAsync("to", "a1", new MemoryStream(tar.ToArray(), 0, (int)length), CancellationToken.None));
        Assert.Single(Directory.GetFileSystemEntries(Path.Combine(_directory, "volumes")));
    }

    [Fact]
    public async Task After_a_crash_what_is_half_done_goes_and_what_arrived_whole_stays()
    {
        using var tar = new MemoryStream();
        File.WriteAllText(Path.Combine(Ensure("from"), "file"), "whole");
        await VolumeStore.PackDirectoryAsync(_store.PathOf("from"), tar, CancellationToken.None);
        tar.Position = 0;
        await _store.TakeAsync("to", "a1", tar, CancellationToken.None);
        var volumes = Path.Combine(_directory, "volumes");
        // An earlier version named this directory after the volume.
        Directory.Move(Path.Combine(volumes, ".a1.arrived"), Path.Combine(volumes, ".to.arrived"));
        foreach (var half in new[] { ".a2.arriving", ".x.new", ".a0.old", ".b.removed" })
            Directory.CreateDirectory(Path.Combine(volumes, half, "_data/sub"));
        await new VolumeStore(volumes).RemoveLeftoversAsync();
        Assert.Equal([".to.arrived", "from"], Directory.GetDirectories(volumes).Select(Path.GetFileName).Order(StringComparer.Ordinal));
        _store.Settle("to", "a1");
        Assert.Equal("whole", File.ReadAllText(Path.Combine(_store.PathOf("to"), "file")));
    }

    [Fact]
    public void Data_that_must_be_there_is_not_replaced_by_an_empty_volume()
    {
        var mount = new VolumeMount("lost", "/data") { OfCluster = true, Found = new FoundVolume("") };
        Assert.Contains(
            "perhaps because the disk was replaced",
            Assert.Throws<ContainerException>(() => _store.Ensure("lost", mount, null, "/data")).Message,
            StringComparison.Ordinal);
        Assert.Empty(_store.Names);
        Ensure("lost");
        Assert.Equal(_store.PathOf("lost"), _store.Ensure("lost", mount, null, "/data"));
        Assert.Throws<ContainerException>(() => _store.Ensure("lost", mount with { Found = new FoundVolume("another") }, null, "/data"));
    }

    [Fact]
    public void A_volume_from_elsewhere_is_mounted_for_the_first_container_and_until_the_last()
    {
        File.WriteAllText(Path.Combine(_outside, "file"), "shared");
        var bind = new VolumeSource("none", _outside, "bind");
        var path = _store.Mount("shared", bind, Container, null, "/data");
        Assert.Equal(path, _store.Mount("shared", bind, Other, null, "/data"));
        Assert.Equal("shared", File.ReadAllText(Path.Combine(path, "file")));
        Assert.Single(MountsAt(path));
        Assert.Contains(Container, Assert.Throws<ContainerException>(() => _store.Mount("shared", bind with { Device = _directory }, "c3", null, "/data")).Message, StringComparison.Ordinal);
        _store.Leave(Container);
        Assert.Single(MountsAt(path));
        _store.Leave(Other);
        Assert.Empty(MountsAt(path));
        Assert.Empty(Directory.GetFileSystemEntries(path));
    }

    [Fact]
    public void Removing_a_volume_never_reaches_what_is_mounted_there()
    {
        File.WriteAllText(Path.Combine(_outside, "precious"), "kept");
        _store.Mount("shared", new VolumeSource("none", _outside, "bind"), Container, null, "/data");
        _store.Remove("shared");
        Assert.Equal("kept", File.ReadAllText(Path.Combine(_outside, "precious")));
        Assert.Empty(_store.Names);
    }

    [Fact]
    public void A_tmpfs_has_its_options_and_a_read_only_bind_is_read_only()
    {
        var memory = _store.Mount("memory", new VolumeSource("tmpfs", "tmpfs", "size=1m,mode=0711,noexec"), Container, null, "/data");
        Assert.Equal((1ul << 20, 0x1c9u), (FileSystem.Space(memory).TotalBytes, FileSystem.Status(memory)!.Value.Permissions));
        var path = _store.Mount("shared", new VolumeSource("none", _outside, "bind,ro"), Container, null, "/data");
        Assert.ThrowsAny<IOException>(() => File.WriteAllText(Path.Combine(path, "x"), ""));
    }

    [Fact]
    public void What_cannot_be_mounted_says_what_and_why()
    {
        Says("mount none /not/there: there is no such directory on this machine", new VolumeSource("none", "/not/there", "bind"));
        Says(
            "mount nosuchfs 10.0.0.1:/x: the kernel of this machine does not know the file system nosuchfs",
            new VolumeSource("nosuchfs", ":/x", "addr=10.0.0.1"));
        File.WriteAllText(Path.Combine(Ensure("full"), "file"), "");
        Assert.Contains("has files on this machine", Assert.Throws<ContainerException>(() =>
            _store.Mount("full", new VolumeSource("tmpfs", "", ""), Container, null, "/data")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_files_arrive_for_a_volume_on_which_a_user_has_mounted_a_disk()
    {
        using var disk = SmallDisk.Mount(Ensure("data"));

        var refusal = await Assert.ThrowsAsync<ContainerException>(
            () => _store.TakeAsync("data", "a1", _ => Task.CompletedTask));

        Assert.Contains("leads to another disk", refusal.Message);
    }

    [Theory, InlineData("data/_data"), InlineData("data")]
    public async Task A_volume_is_refused_without_the_disk_that_it_has_had(string mountPoint)
    {
        File.WriteAllText(Path.Combine(Ensure("data"), "row"), "older");
        var disk = Path.Combine(_directory, "volumes", mountPoint);
        UseWithDiskAt(disk);

        var refusal = Assert.Throws<ContainerException>(() => Ensure("data"));

        Assert.Contains($"the disk at {disk} is not mounted", refusal.Message);
        Assert.Throws<ContainerException>(() => _store.Settle("data", ""));
        await Assert.ThrowsAsync<ContainerException>(() => _store.TakeAsync("data", "a1", _ => Task.CompletedTask));
        UseWithDiskAt(disk);
        File.Delete(refusal.Message.Split(' ').Single(word => word.EndsWith(".disk", StringComparison.Ordinal)));
        Assert.Equal("older", File.ReadAllText(Path.Combine(Ensure("data"), "row")));
    }

    [Fact]
    public void The_disk_of_a_running_container_is_noted_by_the_next_agent_and_outlasts_a_boot_without_it()
    {
        new VolumeSource("tmpfs", "tmpfs", "").MountAt(Ensure("data"));
        _store.Recover(Container, ["data"]);
        Mounts.Unmount(_store.PathOf("data"));

        _store.Recover(Container, ["data"]);

        Assert.Throws<ContainerException>(() => Ensure("data"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_new_volume_does_not_need_the_disk_of_a_removed_one(bool keepsFiles)
    {
        UseWithDiskAt(Ensure("data"));

        if (keepsFiles)
            _store.SetAside("data", "the volume was removed");
        else
            _store.Remove("data");

        Assert.Empty(Directory.GetFileSystemEntries(Ensure("data")));
    }

    private void UseWithDiskAt(string mountPoint)
    {
        new VolumeSource("tmpfs", "tmpfs", "").MountAt(mountPoint);
        Directory.CreateDirectory(_store.PathOf("data"));
        Ensure("data");
        _store.Use("data", Container, inPool: null);
        Mounts.Unmount(mountPoint);
    }

    private void Says(string words, VolumeSource source) =>
        Assert.StartsWith(words, Assert.Throws<ContainerException>(() => _store.Mount("bad", source, Container, null, "/data")).Message, StringComparison.Ordinal);

    private string Ensure(string name) => _store.Ensure(name, new VolumeMount(name, "/data"), null, "/data");

    private static List<MountPoint> MountsAt(string path) => Mounts.Read().Where(m => m.Path == path).ToList();

    private static void Fill(string root)
    {
        Directory.CreateDirectory(Path.Combine(root, "sub"));
        var file = Path.Combine(root, "sub/file");
        File.WriteAllText(file, "content");
        FileSystem.MakeHardLink(file, Path.Combine(root, "again"));
        FileSystem.MakeSymbolicLink("/etc/passwd", Path.Combine(root, "link"));
        FileSystem.ChangeOwner(file, 999, 998);
        FileSystem.ChangeMode(file, 0x9c8);
        ExtendedAttributes.Set(file, "security.capability", [1, 0, 0, 2, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        using (var sparse = File.Create(Path.Combine(root, "sparse")))
        {
            sparse.SetLength(8 << 20);
            sparse.Position = 4 << 20;
            sparse.Write(Encoding.UTF8.GetBytes("middle"));
        }
        FileSystem.ChangeOwner(root, 999, 999);
        FileSystem.ChangeMode(root, 0x1c0);
        FileSystem.SetTimes(Path.Combine(root, "sub"), 1_000_000_000, 0);
    }

    private static void Check(string copy, string source)
    {
        var (file, root) = (FileSystem.Status(Path.Combine(copy, "sub/file"))!.Value, FileSystem.Status(copy)!.Value);
        Assert.Equal((999u, 998u, 0x9c8u, 2u), (file.Uid, file.Gid, file.Permissions, file.Links));
        Assert.Equal((999u, 999u, 0x1c0u), (root.Uid, root.Gid, root.Permissions));
        Assert.Equal(file.Inode, FileSystem.Status(Path.Combine(copy, "again"))!.Value.Inode);
        Assert.Equal("/etc/passwd", new FileInfo(Path.Combine(copy, "link")).LinkTarget);
        Assert.Equal(ExtendedAttributes.Get(Path.Combine(source, "again"), "security.capability"), ExtendedAttributes.Get(Path.Combine(copy, "again"), "security.capability"));
        Assert.Equal(1_000_000_000, FileSystem.Status(Path.Combine(copy, "sub"))!.Value.ModifiedSeconds);
        Assert.Equal(File.ReadAllBytes(Path.Combine(source, "sparse")), File.ReadAllBytes(Path.Combine(copy, "sparse")));
    }
}
