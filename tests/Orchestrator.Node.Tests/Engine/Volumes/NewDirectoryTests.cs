using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

public sealed class NewDirectoryTests : IDisposable
{
    private readonly string _top = Directory.CreateTempSubdirectory("orc-owners-").FullName;
    private readonly NewDirectories _directories = new NewDirectories();

    private string Uploads => $"{_top}/shop/uploads";

    public void Dispose() => Directory.Delete(_top, recursive: true);

    [Fact]
    public void The_first_user_other_than_root_gets_the_directory_but_not_its_parent()
    {
        _directories.Create(Uploads);

        Assert.Equal([0u, 1000, 1000], new uint[] { 0, 1000, 2000 }.Select(OwnerAfter).ToList());
        Assert.Equal(0u, FileSystem.Status($"{_top}/shop")!.Value.Uid);
    }

    [Fact]
    public void A_directory_of_the_machine_keeps_its_owner()
    {
        Directory.CreateDirectory(Uploads);

        Assert.Equal(0u, OwnerAfter(1000));
    }

    [Fact]
    public void A_directory_in_which_root_has_written_keeps_its_owner()
    {
        _directories.Create(Uploads);
        File.WriteAllText($"{Uploads}/picture", "");

        Assert.Equal(0u, OwnerAfter(1000));
    }

    [Fact]
    public void Another_directory_at_the_same_path_keeps_its_owner()
    {
        _directories.Create(Uploads);
        Directory.Move(Uploads, $"{_top}/aside");
        Directory.CreateDirectory(Uploads);

        Assert.Equal(0u, OwnerAfter(1000));
    }

    private uint OwnerAfter(uint user)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "changing owners needs root");
        _directories.Give(Uploads, user, user);
        return FileSystem.Status(Uploads)!.Value.Uid;
    }
}
