using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Agent;

public sealed class UnwrittenVolumesTests
{
    private static readonly string Name = VolumeNames.OfSlot("shop", "queue", 1, "/data");

    private volatile bool _isUnchanged = true;

    [Fact]
    public async Task The_first_write_is_reported_for_good()
    {
        var volumes = new UnwrittenVolumes(_ => _isUnchanged, TimeProvider.System);
        volumes.Watch("r1", [Name, "shop_data"]);
        await AwaitAsync(volumes, PathKind.PathUnchangedFile);

        _isUnchanged = false;
        await AwaitAsync(volumes, PathKind.PathChangedFile);
        _isUnchanged = true;

        Assert.Equal([Name], volumes.FindWritten("r1"));
        Assert.Equal([Name], volumes.Report().Keys);
        volumes.Forget("r1");
        Assert.Empty(volumes.Report());
    }

    [Fact]
    public void A_volume_that_cannot_be_read_counts_as_written()
    {
        var volumes = new UnwrittenVolumes(_ => throw new IOException(), TimeProvider.System);
        volumes.Watch("r1", [Name]);

        Assert.Equal([Name], volumes.FindWritten("r1"));
    }

    private static Task AwaitAsync(UnwrittenVolumes volumes, PathKind kind) =>
        Wait.UntilAsync(() => volumes.Report().GetValueOrDefault(Name) == kind);
}
