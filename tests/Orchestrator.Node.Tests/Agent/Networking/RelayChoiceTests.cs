using Orchestrator.Agent.Networking;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Networking;

public sealed class RelayChoiceTests
{
    private static readonly int[] s_candidates = [16, 17, 18, 19, 20];

    [Fact]
    public void Candidates_are_reachable_nodes_with_a_key_and_the_only_server_comes_last()
    {
        Peer[] peers =
        [
            new Peer { Number = 19, WireguardKey = "d" },
            new Peer { Number = 16, WireguardKey = "a", RelaysLast = true },
            new Peer { Number = 17, WireguardKey = "b", Lost = true },
            new Peer { Number = 18 },
        ];

        Assert.Null(RelayChoice.CandidatesAmong(peers));
        Assert.Equal([17, 19, 16], RelayChoice.CandidatesAmong([.. peers, new Peer { OutboundOnly = true }]));
    }

    [Fact]
    public void A_silent_relay_is_replaced_until_it_answers_again()
    {
        var choice = new RelayChoice(relay: 16, startMs: 0);
        choice.Hear(18, 5000);

        Assert.Equal(16, choice.Choose(s_candidates, RelayChoice.SilenceMs));
        Assert.Equal(18, choice.Choose(s_candidates, RelayChoice.SilenceMs + 1));
        choice.Hear(16, 6000);
        Assert.Equal(16, choice.Choose(s_candidates, 6000));
        Assert.Null(choice.Choose(s_candidates, 20_000));
    }

    [Fact]
    public void All_candidates_are_asked_only_while_none_answers()
    {
        var choice = new RelayChoice(relay: 16, startMs: 0);

        Assert.Equal([16, 17, 18], choice.ToAsk(s_candidates, 0));
        Assert.Equal(s_candidates, choice.ToAsk(s_candidates, 20_000));
    }
}
