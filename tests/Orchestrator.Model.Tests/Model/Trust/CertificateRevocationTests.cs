using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Xunit;

namespace Orchestrator.Tests.Model.Trust;

/// <summary>The certificates here come from a release that did not record renewals. Times are days since the cluster's
/// founding.</summary>
public sealed class CertificateRevocationTests
{
    private const CredentialKind Admin = CredentialKind.CredentialAdmin, Agent = CredentialKind.CredentialAgent;
    private const long DayMs = 86_400_000;

    private readonly FakeCluster _cluster = new();
    private readonly long _foundedMs;
    private int _signed, _today;

    public CertificateRevocationTests()
    {
        _foundedMs = _cluster.NowMs;
        _cluster.Do(new Operation
        {
            PutCluster = new() { Id = "c", CreatedMs = _foundedMs, FormatLevel = FormatLevel.Seventh },
        });
    }

    [Theory]
    [InlineData(0), InlineData(1), InlineData(2), InlineData(3)]
    public void Each_copy_ends_all_others_and_no_later_context(int revoked)
    {
        HeldCertificate[] copies = [Create(day: 0), Renew(day: 50), Renew(day: 60), Renew(day: 100)];
        var later = Create(day: 101);

        Revoke(copies[revoked]);

        Assert.DoesNotContain(copies, Works);
        Assert.True(Works(later));
        Assert.True(Works(Renew(day: 150)));
        Assert.True(Works(copies[1] with { Holder = "bob", Serial = "B0B" }));
    }

    [Theory]
    [InlineData(0), InlineData(1)]
    public void The_newest_context_ends_without_an_earlier_one(int revoked)
    {
        HeldCertificate[] earlier = [Create(day: 0), Renew(day: 50)], copies = [Create(day: 51), Renew(day: 100)];

        var warnings = Revoke(copies[revoked]).Warnings();

        Assert.DoesNotContain(copies, Works);
        Assert.All(earlier, held => Assert.True(Works(held)));
        Assert.Contains("known only by their dates", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, null), InlineData(1, null), InlineData(2, null), InlineData(0, 30), InlineData(2, 366)]
    public void Contexts_that_nobody_can_have_renewed_end_alone(int revoked, int? days)
    {
        HeldCertificate[] all = [Create(day: 0, days), Create(day: 1, days), Create(day: 1, days)];

        Assert.Empty(Revoke(all[revoked]).Warnings());

        Assert.Equal([all[revoked]], all.Where(held => !Works(held)));
    }

    [Fact]
    public void A_copy_that_was_refreshed_for_a_new_CA_ends()
    {
        var (first, later) = (Create(day: 0, days: 30), Create(day: 1, days: 30));
        Do(new() { AdvanceAuthority = new() { CertificatePem = "next", KeyPem = "key" } });

        Revoke(first);

        Assert.Equal((false, true), (Works(Sign(endDay: 30)), Works(later)));
    }

    [Fact]
    public void A_second_revocation_by_the_serial_number_brings_no_copy_back_and_tells_its_limit()
    {
        var (first, renewed) = (Create(day: 0), Renew(day: 50));
        Revoke(first);

        var second = Revoke(first.Serial, null);

        Assert.False(Works(renewed));
        Assert.Equal("", second.Note);
        Assert.Contains("has renewed still work", Assert.Single(second.Warnings()), StringComparison.Ordinal);
    }

    [Fact]
    public void All_old_certificates_of_a_machine_end_but_not_that_of_a_later_join()
    {
        HeldCertificate OfNode(HeldCertificate held) => held with { Kind = Agent, Holder = "n1" };
        var (first, renewed) = (OfNode(Sign(endDay: 90)), OfNode(Sign(endDay: 150)));

        Revoke(first);

        Assert.False(Works(renewed));
        Assert.False(Works(renewed with { Serial = SerialNumbers.Continue(renewed.Serial) + "ABCDEF" }));
        Assert.True(Works(renewed with { Serial = SerialNumbers.Begin(new string('7', 32)) + "ABCDEF" }));
    }

    [Fact]
    public void An_entry_below_the_seventh_level_cannot_revoke_a_lineage()
    {
        var state = ClusterState.Empty.Apply(
            new Change { Operations = { new Operation { PutCluster = new() { Id = "c", FormatLevel = 6 } } } }, 1, 1);
        var held = Sign(endDay: 90) with { Kind = Agent };
        var revocation = new CertificateRevocation(state.State, held.Serial, held, _foundedMs);
        var asked = new Revocation(revocation.Record) { Name = SerialNumbers.Continue(held.Serial) + "ABCDEF" };
        var change = new Change { Operations = { new Operation { ChangeAccess = new() { Revoke = asked } } } };

        Assert.NotNull(state.State.Apply(change, 2, 1).Result.Refusal);
    }

    [Fact]
    public void A_revocation_lasts_while_a_Git_source_of_the_context_exists()
    {
        var held = Create(day: 0);
        var owner = new Login { Kind = LoginKind.Context, Name = held.Holder, Origin = held.Serial };
        Revoke(held);
        var settings = new GitSettings { Url = "https://git.test/shop", Directory = "stacks/*" };
        var source = new GitSource { Name = "s", Id = "s", Owner = owner, Settings = settings, Keys = new GitKeys() };
        _cluster.Do(new Operation { ChangeSource = new ChangeSource { Source = "s", Add = source } });
        Do(new() { Revoke = new() { Kind = Admin, Name = "bob" } });

        _today = 500;
        Do(new() { Revoke = new() { Kind = Admin, Name = "carol" } });

        Assert.Equal(["carol", held.Serial], _cluster.State.Access.Revocations.Values.Select(r => r.Name));
    }

    private long MsOf(int day) => _foundedMs + day * DayMs;

    private HeldCertificate Sign(int endDay) => new(Admin, "alice", $"{++_signed:X32}", MsOf(endDay));

    private HeldCertificate Create(int day, int? days = null)
    {
        _today = day;
        var held = Sign(day + (days ?? 90));
        var fromMs = days is null ? held.ExpiresMs : 0;
        Do(new() { PutAdministrator = new() { Name = "alice", ExpiresMs = held.ExpiresMs, RenewsFromMs = fromMs } });
        return held;
    }

    private HeldCertificate Renew(int day)
    {
        _today = day;
        Do(new() { RenewAdministrator = new() { Name = "alice", ExpiresMs = MsOf(day + 90) } });
        return Sign(day + 90);
    }

    private CertificateRevocation Revoke(HeldCertificate held) => Revoke(held.Serial, held);

    private CertificateRevocation Revoke(string serial, HeldCertificate? held)
    {
        var revocation = new CertificateRevocation(_cluster.State, serial, held, MsOf(_today));
        Do(new() { Revoke = revocation.Record });
        return revocation;
    }

    private bool Works(HeldCertificate held) =>
        _cluster.State.Access.Find(held.Kind, held.Holder, held.Serial, held.ExpiresMs) is null;

    private void Do(ChangeAccess change) => Assert.Null(_cluster.Propose(
        new Change { NowMs = MsOf(_today), Operations = { new Operation { ChangeAccess = change } } }).Refusal);
}
