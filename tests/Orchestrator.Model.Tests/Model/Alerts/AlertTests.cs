using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Xunit;

namespace Orchestrator.Tests.Model.Alerts;

/// <summary>Plays the leader's rounds with one channel, and collects the messages.</summary>
public sealed class AlertTests
{
    private static readonly Finding s_lost = new() { Subject = "agent", Machine = "n1", Problem = "lost" };
    private readonly AlertChannel _channel = new() { Name = "ops" };
    private readonly AlertBook _book = new();
    private readonly List<string> _sent = [];
    private AlertTracker _tracker = new();
    private long _nowMs = 1_000_000;

    [Fact]
    public void A_short_problem_is_not_sent_and_a_crash_loop_is_sent_once()
    {
        Pass(20, Crash("short"));
        for (var i = 0; i < 20; i++)
        {
            Pass(5, Crash("web"));
            Pass(20);
        }
        Pass(300);

        Assert.Equal(["+web", "-web"], _sent);
        Assert.Empty(_book.Alerts);
    }

    [Fact]
    public void A_lost_node_and_its_effects_are_sent_once_whenever_the_leader_changes() =>
        Gen.Int[1, 200].Array[3].Seeded().Sample(times =>
    {
        var run = new AlertTests();
        Finding[] effects = [.. Enumerable.Range(0, 50).Select(i => Effect($"s{i}"))];
        foreach (var seconds in times.Append(60))
        {
            run.Pass(seconds, [s_lost, .. effects]);
            run._tracker = new();
        }
        run.Pass(20, effects);
        run.Pass(100);

        Assert.Equal((102, 102), (run._sent.Count, run._sent.Distinct().Count()));
    }, iter: 10);

    [Fact]
    public void A_problem_is_an_effect_only_while_the_loss_explains_it_and_is_sent_in_any_case()
    {
        Pass(40, s_lost);
        Pass(40, s_lost, Effect("db"), Crash("web"));
        Assert.Equal(["", "", "n1"], _book.Alerts.Select(alert => alert.CausedBy).Order());

        Pass(100, Crash("db"), Crash("web"));

        Assert.Equal(["+lost", "+db", "+web", "-lost"], _sent);
        Assert.All(_book.Alerts, alert => Assert.Empty(alert.CausedBy));
    }

    [Fact]
    public void Each_full_volume_is_an_alert_that_the_loss_of_its_node_does_not_resolve()
    {
        var full = new Finding { Subject = "volume", Machine = "n1", Part = "a", Problem = "a" };

        Pass(40, full, new(full) { Part = "b", Problem = "b" });
        Pass(200, s_lost);

        Assert.Equal(["+a", "+b", "+lost"], _sent);
    }

    [Fact]
    public void A_silence_delays_only_its_own_alerts()
    {
        _book.Silences.Add(new AlertSilence { Stack = "shop", Service = "web", UntilMs = _nowMs + 100_000 });

        Pass(90, Crash("web"), Crash("db"));
        Assert.Equal(["+db"], _sent);
        Pass(20, Crash("web"), Crash("db"));
        Assert.Equal(["+db", "+web"], _sent);
    }

    [Fact]
    public void A_channel_of_a_stack_gets_only_its_alerts_and_no_control_characters()
    {
        _channel.Stack = "shop";

        Pass(40, s_lost, Crash("web\r\nBcc: \u001b[2J"), new(Crash("other")) { Stack = "bank" });

        Assert.Matches(@"^\+web\P{Cc}*$", Assert.Single(_sent));
    }

    private static Finding Crash(string service) =>
        new() { Subject = "service", Stack = "shop", About = $"shop/{service}", Problem = service };

    private static Finding Effect(string service) => new Finding(Crash(service)) { Cause = s_lost.Machine };

    private void Pass(int seconds, params Finding[] findings)
    {
        for (var end = _nowMs + seconds * 1000; _nowMs < end; _nowMs += 3000)
        {
            var change = _tracker.Next(_book, findings, _nowMs) ?? new();
            var kept = change.Put.UnionBy(_book.Alerts, a => a.Id).ExceptBy(change.Remove, a => a.Id).ToList();
            _book.Alerts.Clear();
            _book.Alerts.Add(kept);
            AlertRules.DueFor(_channel, _book, _nowMs).ToList().ForEach(Send);
        }
    }

    private void Send(Alert alert)
    {
        _sent.Add((alert.EndedMs > 0 ? "-" : "+") + alert.Finding.Problem);
        if (!alert.Told.Remove(_channel.Name))
            alert.Told.Add(_channel.Name);
    }
}
