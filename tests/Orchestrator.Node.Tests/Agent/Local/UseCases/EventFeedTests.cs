using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class EventFeedTests
{
    private readonly LocalEvents _events = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_listener_gets_events_from_the_moment_when_it_listens()
    {
        _events.Tell("container", "create", "c1");
        using var listener = new EventFeed(_events).Listen(sinceNs: 0, []);
        _events.Tell("container", "start", "c1");
        Assert.Equal("start", (await listener.ReadAsync(untilNs: 0, Stop).FirstAsync(Stop)).Action);
    }

    [Fact]
    public async Task Remembered_events_come_first_and_the_end_is_kept()
    {
        _events.Tell("container", "create", "c1", ("name", "web"));
        _events.Tell("volume", "create", "data");
        using var listener = new EventFeed(_events).Listen(sinceNs: 1, ["type=volume"]);
        Assert.Equal(["data"], await listener.ReadAsync(LocalEvents.NowNs, Stop).Select(e => e.Id).ToListAsync(Stop));
    }

    [Fact]
    public async Task Events_from_before_the_end_are_returned_after_it()
    {
        using var listener = new EventFeed(_events).Listen(sinceNs: 0, []);
        _events.Tell("container", "create", "c1");
        var end = LocalEvents.NowNs;
        while (LocalEvents.NowNs == end)
            await Task.Yield();
        _events.Tell("container", "start", "c1");
        Assert.Equal(["create"], await listener.ReadAsync(end, Stop).Select(e => e.Action).ToListAsync(Stop));
    }

    [Theory]
    [InlineData("container=web", true)]
    [InlineData("container=c1", true)]
    [InlineData("container=db", false)]
    [InlineData("event=health_status", true)]
    [InlineData("event=health", false)]
    [InlineData("type=container", true)]
    [InlineData("image=nginx", true)]
    [InlineData("volume=c1", false)]
    [InlineData("label=tier=front", true)]
    public void A_filter_chooses_events(string filter, bool expected)
    {
        var told = new LocalEvent { Type = "container", Action = "health_status: healthy", Id = "c123" };
        told.Attributes.Add(new Dictionary<string, string>
        {
            ["name"] = "web", ["image"] = "nginx", ["tier"] = "front",
        });
        Assert.Equal(expected, new EventFilter([filter]).Matches(told));
    }
}
