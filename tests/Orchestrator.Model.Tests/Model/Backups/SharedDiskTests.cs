using Orchestrator.Model;
using Orchestrator.Model.Volumes;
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

    [Fact]
    public void A_move_tells_of_a_service_that_cannot_follow()
    {
        ShareWithSftp();
        _media.Cluster.AddNode("b");
        var hold = new HoldVolume { Name = "shop_up", NodeId = "a", Reason = "is moved", Stop = true };
        _media.Cluster.Do(new Operation { HoldVolume = hold });
        _media.Cluster.Settle();

        var move = new ReleaseVolume { Name = "shop_up", NodeId = "a", MovedTo = "b", Arrival = "x" };
        _media.Cluster.Do(new Operation { ReleaseVolume = move });

        Assert.Equal(
            ["a service of another stack stays down until its other volumes are on b, too"],
            MoveWarnings.Of(_media.State, "shop_up", _media.State.Nodes["b"]));
    }

    private void ShareWithSftp()
    {
        string[] stacks = ["shop", "blog"];
        Array.ForEach(stacks, stack => _media.Apply(stack, Specs.Service("web").Mount("up")));
        var mounts = stacks.Select(stack => new MountSpec { Source = $"{stack}_up", External = true });
        _media.Apply("sftp", BackedUpCluster.Service("sftp", [.. mounts]));
    }
}
