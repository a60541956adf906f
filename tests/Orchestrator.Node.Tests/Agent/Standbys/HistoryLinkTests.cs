using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Standbys;
using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Containers;
using Orchestrator.Tests.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Agent.Standbys;

/// <summary>A new standby gets the snapshots that its owner has kept.</summary>
[AfterGate]
public sealed class HistoryLinkTests
{
    private static readonly StandbyOrder Order = new StandbyOrder
    {
        PeerId = "owner", Volumes = { new OrderedVolume { Name = "data", Epoch = 7 } },
    };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_standby_gets_each_older_snapshot_except_for_unsent_data()
    {
        await using var lab = await PoolLab.OpenAsync();
        await using var other = await PoolLab.OpenAsync();
        var (volumes, standby) = (lab.Engine.Volumes, other.Engine.Volumes);
        volumes.CreatePooled("data");
        standby.Pool.Open();
        string[] older = [Write(volumes, "one"), Write(volumes, "two", PoolSnapshot.Replaced)];
        Write(volumes, "lost", PoolSnapshot.Unsent);
        // The pin keeps the thinning away, which would depend on the time that the test takes.
        using var pin = volumes.Snapshots.Pin(older[0]);
        var copy = await volumes.CopyToAsync(standby, "data", null);
        await using var owner = new OwnerLab(lab.Engine);
        var link = new HistoryLink(PartsOf(other), (_, _) => owner.ConnectAsync());

        await link.StepAsync(Order, null, Stop);
        Assert.True(link.IsFetching);
        await link.StepAsync(Order, copy, Stop);

        Assert.False(link.IsFetching);
        Assert.Equal([.. older, copy], standby.History("data"));
        Assert.Equal(
            ["one", "two"], older.Select(name => File.ReadAllText($"{standby.SnapshotPath("data", name)}/row")));
    }

    [Fact]
    public async Task A_history_that_cannot_be_fetched_holds_up_no_move()
    {
        await using var lab = await EngineLab.OpenAsync();
        var link = new HistoryLink(PartsOf(lab), (_, _) => throw new IOException("the port is closed"));
        var states = new List<bool>();

        for (var step = 0; step < 3; step++)
        {
            await link.StepAsync(Order, "copy", Stop);
            states.Add(link.IsFetching);
        }

        Assert.Equal([true, true, false], states);
    }

    private static string Write(VolumeStore volumes, string text, string kind = "")
    {
        File.WriteAllText(volumes.FileOf("data", "row"), text);
        return volumes.Snap("data", kind);
    }

    private static StandbyParts PartsOf(EngineLab lab) => new(lab.Engine, TimeProvider.System, NullLogger.Instance)
    {
        Identity = () => throw new InvalidOperationException(), Now = () => default,
        Pull = (_, _) => Task.CompletedTask,
    };
}
