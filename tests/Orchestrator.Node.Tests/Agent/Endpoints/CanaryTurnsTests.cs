using System.Net;
using CsCheck;
using Orchestrator.Agent.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

public sealed class CanaryTurnsTests
{
    private static readonly Gen<(int Canaries, int Others, int Percent)> s_few = Gen.Select(Gen.Int[1, 5], Gen.Int[1, 30], Gen.Int[1, 99]);

    /// <summary>The canaries' share may differ slightly from the requested percentage, because a round has at most 200
    /// turns.</summary>
    [Fact]
    public void Canaries_have_their_share_and_all_of_a_kind_the_same() =>
        s_few.Seeded().Sample((canaries, others, percent) =>
        {
            var (all, few) = Make(canaries, others);
            var turns = CanaryTurns.Share(all, few, percent);
            var counts = all.ToDictionary(b => b, b => turns.Count(b.Equals));
            Assert.True(turns.Count <= 200, $"{turns.Count} turns");
            Assert.Single(few.Select(b => counts[b]).Distinct());
            Assert.Single(all.Except(few).Select(b => counts[b]).Distinct());
            // Each backend has at least one turn per round, which limits how small or large the canaries' share can be.
            var (least, most) = (100.0 * canaries / (canaries + ((200 - canaries) / others * others)), 100.0 - (100.0 * others / 200));
            Assert.InRange(100.0 * few.Sum(b => counts[b]) / turns.Count, Math.Min(percent - 2.5, most - 2.5), Math.Max(percent + 2.5, least + 2.5));
        });

    [Fact]
    public void Between_two_canaries_come_others()
    {
        var (all, few) = Make(1, 3);
        var turns = CanaryTurns.Share(all, few, 10);
        Assert.Equal(10, turns.Count);
        Assert.DoesNotContain(turns.Zip(turns.Skip(1)), pair => few.Contains(pair.First) && few.Contains(pair.Second));
    }

    [Fact]
    public void Without_two_versions_all_are_alike()
    {
        var (all, few) = Make(2, 3);
        Assert.Same(all, CanaryTurns.Share(all, new HashSet<IPAddress>(), 10));
        Assert.Equal(2, CanaryTurns.Share([.. few], few, 10).Count);
    }

    [Fact]
    public void A_client_that_stays_with_its_backend_stays_with_the_version()
    {
        var (all, few) = Make(1, 9);
        var before = CanaryTurns.ShareClients(all, few, 10);
        Assert.Equal(102, before.Count(few.Contains));
        var more = CanaryTurns.ShareClients([.. all, IPAddress.Parse("10.160.18.9")], few, 10);
        Assert.Equal(before.Select(few.Contains), more.Select(few.Contains));
    }

    private static (IPAddress[] All, HashSet<IPAddress> Canaries) Make(int canaries, int others)
    {
        IPAddress[] all = [.. Enumerable.Range(2, canaries + others).Select(i => IPAddress.Parse($"10.160.16.{i}"))];
        return (all, [.. all[..canaries]]);
    }
}
