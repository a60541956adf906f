using Orchestrator.Agent.Replicas;
using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

/// <summary>A replica only reads the directory "films" of a second disk.</summary>
public sealed class ReadOnlyDiskTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-media-").FullName;

    private string Disk => Path.Combine(_directory, "media");

    private string Films => Path.Combine(Disk, "films");

    private BindPaths Paths => new BindPaths(new PathStore(Path.Combine(_directory, "records")), _ => false);

    private Assignment Reader => new Assignment
    {
        Spec = new ServiceSpec
        {
            Container = new ContainerSpec
            {
                Mounts = { new MountSpec { Type = MountType.Bind, Source = Films, ReadOnly = true } },
            },
        },
    };

    public void Dispose()
    {
        if (Mounts.Containing(Disk).Path == Disk)
            Mounts.Unmount(Disk);
        FileTree.Delete(_directory);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void The_replica_waits_for_its_disk(bool hasEmptyDirectory)
    {
        StartOnDisk();
        Mounts.Unmount(Disk);
        if (hasEmptyDirectory)
            Directory.CreateDirectory(Films);

        var refusal = Assert.Throws<ContainerException>(() => Paths.Check(Reader));

        Assert.StartsWith($"{Films} is empty, because the disk at {Disk} is not mounted", refusal.Message);
        MountDisk();
        Assert.Null(Record.Exception(() => Paths.Check(Reader)));
    }

    [Fact]
    public void A_directory_that_was_emptied_on_its_disk_is_no_obstacle()
    {
        StartOnDisk();

        FileTree.Delete(Films);

        Assert.Null(Record.Exception(() => Paths.Check(Reader)));
    }

    [Fact]
    public void A_start_with_other_files_makes_the_node_forget_the_disk()
    {
        StartOnDisk();
        Mounts.Unmount(Disk);

        Start();
        FileTree.Delete(Films);

        Assert.Null(Record.Exception(() => Paths.Check(Reader)));
    }

    private void StartOnDisk()
    {
        Lab.RequireRoot();
        MountDisk();
        Start();
    }

    private void MountDisk() =>
        Mounts.Mount("tmpfs", Directory.CreateDirectory(Disk).FullName, "tmpfs", MountFlags.None);

    private void Start()
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Films).FullName, "film"), "");
        Paths.Check(Reader);
        Paths.Note(Reader, createdMs: 1);
    }
}
