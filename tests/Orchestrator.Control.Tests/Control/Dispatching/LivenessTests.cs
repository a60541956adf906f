using Orchestrator.Control.Dispatching;
using Orchestrator.Model.Fencing;
using Xunit;

namespace Orchestrator.Tests.Control.Dispatching;

public sealed class LivenessTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void The_silence_of_a_node_counts_from_its_last_sign_of_life()
    {
        var liveness = new Liveness(HeartbeatRule.Default, _time, []);
        liveness.Hear("a");
        Assert.Equal(new Silence(true, 3001), LookAfter(liveness, 3001)["a"].Silence);
        liveness.Hear("a");
        Assert.Equal(new Silence(true, 1), LookAfter(liveness, 1)["a"].Silence);
    }

    [Fact]
    public void A_new_leader_knows_which_nodes_it_has_not_heard_yet()
    {
        var liveness = new Liveness(HeartbeatRule.Default, _time, ["a", "b"]);
        liveness.Hear("b");
        var signs = LookAfter(liveness, 3001);
        Assert.Equal([new Silence(false, 3001), new Silence(true, 3001)], [signs["a"].Silence, signs["b"].Silence]);
    }

    [Fact]
    public void A_node_whose_agent_restarts_may_be_silent_for_half_a_minute()
    {
        var liveness = new Liveness(HeartbeatRule.Default, _time, ["a", "b"]);
        liveness.ExpectRestart("a");
        Assert.False(LookAfter(liveness, 3001)["b"].IsRestarting);
        liveness.ExpectRestart("a");
        Assert.True(LookAfter(liveness, 30_000)["a"].IsRestarting);
        Assert.False(LookAfter(liveness, 1)["a"].IsRestarting);
    }

    [Fact]
    public void A_server_that_was_paused_gives_everybody_new_time()
    {
        var liveness = new Liveness(HeartbeatRule.Default, _time, []);
        liveness.Hear("a");
        liveness.Look([]);
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(new Silence(false, 0), liveness.Look([]).Single().Silence);
        Assert.Equal(new Silence(false, 6000), LookAfter(liveness, 6000)["a"].Silence);
    }

    [Fact]
    public void The_loss_of_a_follower_excuses_its_nodes_until_they_are_heard_again()
    {
        var liveness = new Liveness(HeartbeatRule.Default, _time, ["a", "b"]);
        liveness.NoteServer("a", "server2");
        liveness.NoteServer("b", "server3");

        liveness.Look(["server2"]);
        var signs = LookAfter(liveness, 1000);
        Assert.Equal((true, false), (signs["a"].HasLostServer, signs["b"].HasLostServer));

        liveness.Hear("a");
        Assert.False(LookAfter(liveness, 1)["a"].HasLostServer);
    }

    private Dictionary<string, NodeSigns> LookAfter(Liveness liveness, int milliseconds)
    {
        for (var passed = 0; passed < milliseconds; passed += 200)
        {
            _time.Advance(TimeSpan.FromMilliseconds(Math.Min(200, milliseconds - passed)));
            liveness.Look([]);
        }
        return liveness.Look([]).ToDictionary(signs => signs.NodeId);
    }
}
