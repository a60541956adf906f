using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Xunit;

namespace Orchestrator.Tests.Model.Policies;

public sealed class RestingTests
{
    private const long DayMs = 86_400_000;

    private static readonly Grant Owner = GrantText.Parse("owner");

    private readonly FakeCluster _cluster = new FakeCluster();

    private AccountRecords Accounts => _cluster.State.Accounts;

    private RestingRecords Records => new RestingRecords(_cluster.State, _cluster.NowMs);

    private string Resting => string.Join(' ', Records.All.Select(each => each.Name).Order(StringComparer.Ordinal));

    [Fact]
    public void All_that_a_leaver_has_made_through_others_rests_and_wakes_with_its_first_link()
    {
        var bob = AddContext("bob", AddToken("first", AddUser("ann")));
        AddToken("last", bob);
        var olga = AddUser("olga");

        Change(new ChangeAccounts { RemoveUser = "ann" });
        Assert.Equal("context:bob token:first token:last", Resting);

        Adopt(olga);
        Assert.Equal("", Resting);
        Assert.Equal(["olga", "context:bob", "token:first"], Accounts.Made.Select(made => made.CreatedBy));
    }

    [Fact]
    public void A_revoked_context_takes_only_its_own_files_of_a_name_with_it()
    {
        var (alice, olga) = (AddContext("alice", null), AddUser("olga"));
        var (hers, other) = (AddContext("bob", alice), AddContext("bob", olga));

        Revoke("alice");

        Assert.Equal((true, false), (Accounts.FindContext(hers)!.Rests(), Accounts.FindContext(other)!.Rests()));
    }

    [Fact]
    public void An_expiry_does_not_count_but_a_later_revocation_of_the_first_maker_does()
    {
        AddToken("child", AddToken("parent", AddUser("ann"), livesMs: DayMs));
        _cluster.Sleep(40 * DayMs);
        AddToken("tidies", null);
        Assert.Equal((false, ""), (Accounts.Logins.ContainsKey("parent"), Resting));

        Change(new ChangeAccounts { RemoveUser = "ann" });

        Assert.Equal("token:child", Resting);
    }

    [Fact]
    public void An_expired_context_keeps_its_record_only_while_it_is_a_maker()
    {
        AddToken("child", AddContext("bob", AddUser("ann")));
        AddContext("idle", null);
        _cluster.Sleep(100 * DayMs);
        AddContext("tidies", null);

        Change(new ChangeAccounts { RemoveUser = "ann" });

        Assert.Equal(["bob", "tidies"], Accounts.Issued.Values.Select(context => context.Name).Order());
        Assert.Equal("token:child", Resting);
    }

    [Fact]
    public void A_person_of_the_provider_loses_tokens_by_a_revocation_or_by_a_login_with_other_groups()
    {
        Change(new ChangeAccounts { SetOidc = new OidcProvider { Issuer = "https://id.test" } });
        Change(new ChangeAccounts { SetGroupRoles = new Grantee { Name = "ops", Grants = { Owner } } });
        var member = new Login { Kind = LoginKind.Oidc, Origin = "https://id.test", Groups = { "ops" } };
        foreach (var name in new[] { "kim", "lee", "max" })
            AddToken(name, new Login(member) { Name = name });

        Change(MakerEnds.OfPerson(_cluster.State, "oidc:kim").Single());
        var session = new Login { Id = "s", Kind = LoginKind.Oidc, Name = "lee", Groups = { "guests" } };
        Change(new ChangeAccounts { AddLogin = session });

        Assert.Equal("token:kim token:lee", Resting);
    }

    [Fact]
    public void A_source_rests_with_the_context_that_has_added_it()
    {
        var source = new GitSource { Owner = AddContext("bob", AddUser("ann")) };
        Assert.True(SourceOwner.Of(_cluster.State, source, _cluster.NowMs).Rights.OwnsCluster);

        Change(new ChangeAccounts { RemoveUser = "ann" });

        Assert.False(SourceOwner.Of(_cluster.State, source, _cluster.NowMs).Rights.OwnsCluster);
        var examined = new ExamineResponse { Findings = { Orphans.Findings(_cluster.State, _cluster.NowMs) } };
        Reminders.MoveToQuestions(examined, _cluster.State, _cluster.NowMs);
        Assert.Contains("orc token adopt", Assert.Single(examined.Questions).Remedy);
    }

    [Theory]
    [InlineData("ann", false), InlineData("gone", true), InlineData("token:gone", true), InlineData("token:job", false)]
    [InlineData("context:uli", false), InlineData("context:left", true), InlineData("oidc:kim", false)]
    public void What_an_earlier_release_has_made_is_judged_by_the_name_of_its_maker(string maker, bool rests)
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Eighth - 1 } });
        AddUser("ann");
        AddToken("job", null);
        var (nowMs, endMs) = (_cluster.NowMs, _cluster.NowMs + DayMs);
        var old = new Login { Id = "old", Name = "old", CreatedBy = maker, CreatedMs = nowMs, ExpiresMs = endMs };
        Change(new ChangeAccounts { AddLogin = new Login(old) { Grants = { Owner } } });
        var person = new Administrator { Name = "bob", CreatedBy = maker, ExpiresMs = endMs };
        _cluster.Do(new Operation { ChangeAccess = new ChangeAccess { PutAdministrator = person } });
        Revoke("left");
        Assert.Equal("", Resting);

        _cluster.Do(new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Eighth } });

        Assert.Equal(rests ? "context:bob token:old" : "", Resting);
    }

    private Login AddUser(string name)
    {
        Change(new ChangeAccounts { AddUser = new User { Name = name, Grants = { Owner } } });
        return new Login { Kind = LoginKind.Password, Name = name, CreatedMs = Accounts.Users[name].CreatedMs };
    }

    private Login AddToken(string name, Login? maker, long livesMs = 300 * DayMs)
    {
        Change(new ChangeAccounts { AddLogin = new Login(Made(name, maker, livesMs)) { Id = name } });
        return new Login { Id = name, Name = name };
    }

    private Login AddContext(string name, Login? maker)
    {
        var serial = $"{_cluster.State.Revision + 1:X32}";
        var context = Made(name, maker, 90 * DayMs);
        (context.Id, context.Kind, context.Origin) = (serial, LoginKind.Context, serial);
        Change(new ChangeAccounts { PutIssued = context });
        return new Login(context) { Id = "", Maker = null };
    }

    private Login Made(string name, Login? maker, long livesMs)
    {
        _cluster.Sleep(1);
        return new Login
        {
            Name = name, Grants = { Owner }, CreatedMs = _cluster.NowMs, ExpiresMs = _cluster.NowMs + livesMs,
            Maker = maker, CreatedBy = maker is null ? $"token:{name}" : AccountRecords.NameOf(maker),
        };
    }

    private void Adopt(Login adopter) => Records.Adopt([.. Records.All], adopter).ToList().ForEach(Change);

    private void Revoke(string name) => _cluster.Do(new Operation
    {
        ChangeAccess = new ChangeAccess { Revoke = new() { Kind = CredentialKind.CredentialAdmin, Name = name } },
    });

    private void Change(ChangeAccounts change) => _cluster.Do(new Operation { ChangeAccounts = change });
}
