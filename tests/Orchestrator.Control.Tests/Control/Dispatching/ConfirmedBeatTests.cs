using Orchestrator.Control.Dispatching;
using Xunit;

namespace Orchestrator.Tests.Control.Dispatching;

public sealed class ConfirmedBeatTests
{
    [Fact]
    public void An_agent_is_told_of_a_heartbeat_when_a_majority_has_spoken_and_its_assignments_are_sent()
    {
        var beat = new ConfirmedBeat();
        Assert.Equal(0, beat.Hear(1000));
        Assert.Equal(1000, beat.UnconfirmedMs);
        beat.Tell(5);
        beat.Confirm(1000, revision: 7);
        Assert.Equal(0, beat.Hear(2000));
        beat.Tell(6);
        Assert.Equal(0, beat.Hear(3000));
        // Only one heartbeat is confirmed at a time. If changes never stop, the newest one would never become certain.
        beat.Confirm(3000, revision: 8);
        beat.Tell(7);
        Assert.Equal(1000, beat.Hear(4000));
        beat.Confirm(4000, revision: 7);
        Assert.Equal(4000, beat.Hear(5000));
    }
}
