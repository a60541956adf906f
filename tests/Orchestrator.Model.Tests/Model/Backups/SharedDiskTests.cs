using Xunit;

namespace Orchestrator.Tests.Model.Backups;

/// <summary>Several services of a media server write to one disk.</summary>
public sealed class SharedDiskTests
{
    private readonly BackedUpCluster _media = new BackedUpCluster();

    [Fact]
    public void A_disk_can_be_left_out_later_while_a_directory_on_it_is_still_saved()
    {
        var (films, photos) = (Specs.Service("films").Bind("/mnt/disk"), Specs.Service("dav").Bind("/mnt/disk/photos"));
        _media.Apply("shop", films, photos);

        _media.Apply("shop", films.With(spec => spec.Container.Mounts[0].NoBackup = true), photos);

        Assert.Equal(["/mnt/disk/photos@a"], _media.Schedules);
    }

    [Theory, InlineData(false, "/mnt/disk"), InlineData(true, null)]
    public void A_restore_must_not_take_along_a_path_that_another_service_writes(bool onlyReads, string? shared)
    {
        var films = Specs.Service("films").Mount("config").Bind("/mnt/disk");
        _media.Apply("shop", films, Specs.Service("dav").Bind("/mnt/disk", onlyReads));
        var group = _media.Saved.GroupOf(_media.Data("shop_config").Schedule!);

        Assert.Equal(shared, _media.Saved.FindSharedPath(group[0], group[1..])?.Name);
    }
}
