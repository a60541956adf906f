using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Xunit;

namespace Orchestrator.Tests.Model.Policies;

/// <summary>Four makers each have a token and a source for "shop". The test keeps its own lists of who has lost the
/// rights for these, and of who has only expired.</summary>
public sealed class OrphanTests
{
    private const long DayMs = 86_400_000;
    private const string Issuer = "https://id.test", User = "ann", Member = "oidc:kim", Context = "context:uli";
    private const string Job = "token:job";

    private static readonly Grant Owner = GrantText.Parse("shop=owner"), Viewer = GrantText.Parse("shop=viewer");

    private readonly FakeCluster _cluster = new FakeCluster();
    private readonly HashSet<string> _able = [User, Member, Context, Job], _expired = [];
    private bool _isReplaced, _hasProvider = true, _isGroupOwner = true;

    [Fact]
    public void The_orphans_are_the_tokens_and_sources_whose_makers_lack_their_rights() =>
        Gen.Int[0, 9].List[1, 10].Seeded().Sample(steps =>
        {
            var story = new OrphanTests();
            var makers = story.Begin();
            foreach (var step in steps)
            {
                story.Take(step);
                var orphans = Orphans.In(story._cluster.State, story._cluster.NowMs).Select(made => made.MadeBy);
                var ofTokens = makers.Except(story._able);
                var expected = ofTokens.Concat(ofTokens.Union(story._expired));
                Assert.Equal(expected.Order(), orphans.Order());
            }
        });

    private List<string> Begin()
    {
        var nowMs = _cluster.NowMs;
        var job = new Login { Id = "job", Name = "job", Grants = { Owner }, ExpiresMs = nowMs + (2 * DayMs) };
        var uli = new Administrator { Name = "uli", CreatedBy = "admin", ExpiresMs = nowMs + DayMs };
        Change(new ChangeAccounts { AddUser = new User { Name = User, Grants = { Owner } } });
        Change(new ChangeAccounts { SetOidc = new OidcProvider { Issuer = Issuer } });
        Change(new ChangeAccounts { SetGroupRoles = new Grantee { Name = "team", Grants = { Owner } } });
        Change(new ChangeAccounts { AddLogin = job });
        _cluster.Do(new Operation { ChangeAccess = new ChangeAccess { PutAdministrator = uli } });
        Login[] makers =
        [
            new Login { Kind = LoginKind.Password, Name = User, CreatedMs = nowMs },
            new Login { Kind = LoginKind.Oidc, Name = "kim", Origin = Issuer, Groups = { "team" } },
            new Login { Kind = LoginKind.Context, Name = "uli", Origin = "1", Grants = { Rights.All.Grants } }, job,
        ];
        foreach (var maker in makers)
            Make(maker);
        return [.. makers.Select(AccountRecords.NameOf)];
    }

    private void Make(Login maker)
    {
        var name = $"of-{maker.Name}";
        var token = new Login { Id = name, Name = name, Maker = maker, Grants = { Owner }, ExpiresMs = 99 * DayMs };
        var settings = new GitSettings { Url = "https://git.test/shop", Directory = "stacks/*" };
        var source = new GitSource { Name = name, Id = name, Owner = maker, Settings = settings, Keys = new GitKeys() };
        Change(new ChangeAccounts { AddLogin = token });
        _cluster.Do(new Operation { ChangeSource = new ChangeSource { Source = name, Add = source } });
    }

    private void Take(int step)
    {
        _cluster.Sleep(1);
        switch (step)
        {
            case 0 or 1: SetRole(step == 0); break;
            case 2: Replace(); break;
            case 3 or 4: SetGroup(step == 3); break;
            case 5 or 6: SetProvider(step == 5); break;
            case 7: Revoke(); break;
            case 8: Wait(DayMs, Context); break;
            default: Wait(2 * DayMs, Context, Job); break;
        }
        Note(Member, _hasProvider && _isGroupOwner);
    }

    private void SetRole(bool isOwner)
    {
        var user = new Grantee { Name = User, Grants = { isOwner ? Owner : Viewer } };
        Change(new ChangeAccounts { SetUserRoles = user });
        Note(User, isOwner && !_isReplaced);
    }

    private void Replace()
    {
        Change(new ChangeAccounts { RemoveUser = User });
        Change(new ChangeAccounts { AddUser = new User { Name = User, Grants = { Owner } } });
        _isReplaced = true;
        Note(User, false);
    }

    private void SetGroup(bool isOwner)
    {
        _isGroupOwner = isOwner;
        var group = new Grantee { Name = "team", Grants = { isOwner ? Owner : Viewer } };
        Change(new ChangeAccounts { SetGroupRoles = group });
    }

    private void SetProvider(bool isSame)
    {
        _hasProvider = isSame;
        Change(new ChangeAccounts { SetOidc = new OidcProvider { Issuer = isSame ? Issuer : "https://other.test" } });
    }

    private void Revoke()
    {
        if (_expired.Contains(Job))
            return;
        _cluster.Propose(new Operation { ChangeAccounts = new ChangeAccounts { RemoveLogin = "job" } });
        Note(Job, false);
    }

    private void Wait(long ms, params string[] ended)
    {
        _cluster.Sleep(ms);
        _expired.UnionWith(ended);
        if (_cluster.State.Accounts.Logins.GetValueOrDefault("job")?.ExpiresMs <= _cluster.NowMs)
            _expired.Add(Job);
    }

    private void Note(string maker, bool isAble) => _ = isAble ? _able.Add(maker) : _able.Remove(maker);

    private void Change(ChangeAccounts change) => _cluster.Do(new Operation { ChangeAccounts = change });
}
