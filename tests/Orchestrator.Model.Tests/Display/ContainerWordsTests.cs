using Orchestrator.Display;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Display;

public sealed class ContainerWordsTests
{
    private const long NowMs = 1_000_000_000;

    private readonly ManualTime _clock = new() { Wrong = TimeSpan.FromMilliseconds(NowMs) };

    [Theory]
    [InlineData(LocalState.LocalCreated, LocalHealth.None, "Created")]
    [InlineData(LocalState.LocalRunning, LocalHealth.None, "Up 3 m")]
    [InlineData(LocalState.LocalRunning, LocalHealth.Starting, "Up 3 m (health: starting)")]
    [InlineData(LocalState.LocalRunning, LocalHealth.Healthy, "Up 3 m (healthy)")]
    [InlineData(LocalState.LocalRunning, LocalHealth.Unhealthy, "Up 3 m (unhealthy)")]
    [InlineData(LocalState.LocalPaused, LocalHealth.Healthy, "Up 3 m (Paused)")]
    [InlineData(LocalState.LocalRestarting, LocalHealth.None, "Restarting (137) 5 s ago")]
    [InlineData(LocalState.LocalExited, LocalHealth.None, "Exited (137) 5 s ago (out of memory)")]
    [InlineData(LocalState.LocalRemoving, LocalHealth.None, "Removing")]
    public void A_status_is_a_few_words(LocalState state, LocalHealth health, string expected)
    {
        var container = new LocalContainer
        {
            State = state, Health = health, StartedMs = NowMs - 180_000, FinishedMs = NowMs - 5_000, ExitCode = 137,
            OomKilled = true,
        };
        Assert.Equal(expected, ContainerWords.Status(container, _clock));
    }

    [Fact]
    public void Ports_are_shown_while_they_are_published()
    {
        var container = new LocalContainer
        {
            State = LocalState.LocalRunning,
            Ports =
            {
                new PortSpec { Published = 8080, Target = 80 },
                new PortSpec { Published = 53, Target = 53, Protocol = Protocol.Udp, HostIp = "10.0.0.1" },
            },
        };
        Assert.Equal("0.0.0.0:8080->80/tcp, 10.0.0.1:53->53/udp", ContainerWords.Ports(container));
        container.State = LocalState.LocalExited;
        Assert.Equal("", ContainerWords.Ports(container));
    }

    [Fact]
    public void Every_state_has_a_word() => Assert.Equal(
        ["created", "running", "paused", "restarting", "exited", "removing"],
        Enum.GetValues<LocalState>().Select(ContainerWords.State));
}
