using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.State;

public sealed class AuditTrailTests
{
    [Theory]
    [InlineData("", "", AuditOutcome.Refused, AuditTrail.StrangerBytes)]
    [InlineData("mallory", "", AuditOutcome.Refused, AuditTrail.RefusalBytes)]
    [InlineData("mallory", "", AuditOutcome.Done, AuditTrail.ChangeBytes)]
    [InlineData("token:#", "mallory", AuditOutcome.Done, AuditTrail.ChangeBytes)]
    public void A_flood_displaces_only_its_own_records(string user, string maker, AuditOutcome outcome, int limit)
    {
        var trail = AuditTrail.None;
        for (var i = 0; i < 100; i++)
            trail = trail.Add(new() { User = "alice", Stack = "shop", Outcome = (AuditOutcome)(i % 4) });
        var flood = new AuditRecord { TokenMadeBy = maker, Outcome = outcome, Action = new('x', 1000) };

        for (var i = 0; i < limit / 500; i++)
            trail = trail.Add(new(flood) { User = user.Replace("#", $"{i}"), Address = $"{i}", Stack = $"s{i}" });

        Assert.Equal(100, trail.Records.Count(record => record.User == "alice"));
        Assert.InRange(trail.Records.Where(r => r.User != "alice").Sum(r => r.CalculateSize()), limit / 2, limit);
        Assert.Equal((ulong)(100 + limit / 500), trail.Records[^1].Number);
    }

    [Fact]
    public void A_server_that_has_read_a_snapshot_keeps_the_same_records() =>
        Gen.Select(Gen.Int[0, 3], Gen.Int[0, 9000]).Array[100].Select(Gen.Int[0, 99]).Seeded().Sample((sizes, at) =>
        {
            var records = sizes.Select(s => new AuditRecord { Address = $"{s.Item1}", Action = new('x', s.Item2) });
            var early = records.Take(at).Aggregate(AuditTrail.None, (trail, record) => trail.Add(record));
            Assert.Equal(Continue(early), Continue(AuditTrail.From(early.Records)));

            IEnumerable<AuditRecord> Continue(AuditTrail from) =>
                records.Skip(at).Aggregate(from, (trail, record) => trail.Add(record)).Records;
        });
}
