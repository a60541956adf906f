using Orchestrator.Control.Store.Peers;
using Orchestrator.Testing;
using Xunit;

namespace Orchestrator.Tests.Control.Store.Peers;

public sealed class HeartbeatTimerTests
{
    [Fact]
    public void Requests_cause_one_heartbeat_in_each_period_and_none_follows_without_them()
    {
        var (time, sent) = (new ManualTime(), 0);
        using var timer = new HeartbeatTimer(time, () => sent++);

        for (var request = 0; request < 6; request++)
        {
            timer.NoteRequest();
            time.Advance(HeartbeatTimer.Period / 3);
        }
        time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(2, sent);
    }
}
