using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Xunit;
using static Orchestrator.Tests.Model.Sources.SourceCluster;

namespace Orchestrator.Tests.Model.Sources;

public sealed class SourceRightTests
{
    private const string Root = "/srv/orc-git/shop";

    [Fact]
    public void A_source_deploys_only_the_stacks_of_its_user_and_tells_nothing_of_others()
    {
        var cluster = OfDeployer();
        cluster.Apply(null, Specs.Stack("bank", Specs.Service("db")));

        cluster.Push("shop=1", "bank=1", "free=1");

        Assert.Equal(["shop"], SourceSteps.FindDue(cluster.Source).Select(run => run.Stack));
        Assert.Equal("dev lacks the role deployer on stack bank", cluster.Last("bank").Message);
        Assert.Equal("dev lacks the role deployer on stack free", cluster.Last("free").Message);
    }

    [Theory]
    [InlineData("removed")]
    [InlineData("replaced")]
    [InlineData("demoted")]
    [InlineData("denied")]
    public void A_run_cannot_apply_after_its_user_has_lost_the_right(string how)
    {
        var cluster = OfDeployer();
        cluster.Push("shop=1");
        var attempt = cluster.Begin();
        cluster.Cluster.Sleep(1);

        cluster.Change(how switch
        {
            "demoted" => new ChangeAccounts
            {
                SetUserRoles = new Grantee { Name = "dev", Grants = { new Grant { Role = UserRole.Viewer } } },
            },
            "denied" => new ChangeAccounts
            {
                UpdatePolicy = new UpdatePolicyRequest { Stack = "shop", Deny = { "url:forge.example" } },
            },
            _ => new ChangeAccounts { RemoveUser = "dev" },
        });
        if (how == "replaced")
            cluster.AddDeployer();

        Assert.Equal(RefusalKind.Forbidden, cluster.Apply(attempt, Shop())!.Kind);
    }

    [Theory]
    [InlineData(LoginKind.Token, "token:ci has added it, and that token was revoked or rotated, or has expired")]
    [InlineData(LoginKind.Password, "ci has added it, and that user was removed")]
    public void A_source_says_that_its_user_is_gone_and_asks_for_no_role(LoginKind kind, string expected)
    {
        var state = Following().State;
        var owner = new SourceOwner(new Login { Kind = kind, Name = "ci" }, state.Accounts, state.Access, 0);

        Assert.Equal(expected, owner.FindObstacle(new GitSettings { Stack = "shop" }));
        Assert.Equal(expected, owner.FindObstacle(new GitSettings { Directory = "*" }, "shop"));
    }

    [Fact]
    public void A_run_changes_only_its_own_stack()
    {
        var cluster = Following();
        cluster.Push("shop=1");

        Assert.NotNull(cluster.Apply(cluster.Begin(), Specs.Stack("bank", Specs.Service("db"))));
    }

    [Theory]
    [InlineData($"{Root}/data", "", true)]
    [InlineData(Root, "", true)]
    [InlineData($"{Root}/data/link", $"path:{Root}/data", false)]
    [InlineData($"{Root}/data", $"path:{Root}/data/inner", false)]
    [InlineData($"{Root}/data", $"read-path:{Root}/data/inner", false)]
    [InlineData($"{Root}/../bank/data", "", false)]
    [InlineData($"{Root}/*", "", false)]
    [InlineData($"{Root}/{{{{.Service.Name}}}}", "", false)]
    [InlineData($"{Root}2/data", "", false)]
    [InlineData("/etc", "", false)]
    public void Only_a_separate_path_of_the_checkout_gets_a_permit(string path, string permit, bool gets)
    {
        var cluster = Following();
        cluster.Push("shop=1");
        if (permit.Length > 0)
            cluster.Permit("shop", permit);

        var permits = OwnPaths.Find(cluster.State, cluster.Begin(),
            Specs.Stack("shop", Specs.Service("web").Bind(path)));

        Assert.Equal(gets ? [$"path:{path}"] : [], permits);
    }

    [Fact]
    public void The_permit_stays_so_that_no_later_commit_mounts_a_path_inside()
    {
        var cluster = Following();
        cluster.Push("shop=1");
        cluster.Deploy(Specs.Stack("shop", Specs.Service("web").Bind($"{Root}/data")));
        cluster.Push("shop=2");

        var inner = Specs.Stack("shop", Specs.Service("web").Bind($"{Root}/data/link"));

        Assert.Equal([$"path:{Root}/data"], cluster.State.Accounts.PolicyOf("shop").Permits);
        Assert.Empty(OwnPaths.Find(cluster.State, cluster.Begin(), inner));
    }

    [Fact]
    public void The_source_of_a_deployer_gets_no_permit_by_itself()
    {
        var cluster = OfDeployer();
        cluster.Push("shop=1");

        Assert.Empty(OwnPaths.Find(
            cluster.State, cluster.Begin(), Specs.Stack("shop", Specs.Service("web").Bind($"{Root}/data"))));
    }

    [Fact]
    public void A_viewer_of_one_stack_sees_neither_the_other_stacks_nor_a_secret()
    {
        var cluster = Following();
        cluster.Push("shop=marker", "bank=1");
        cluster.Deploy(Shop("marker"));
        cluster.Push("shop=marker");
        var rights = new Rights([new Grant { Stack = "shop", Role = UserRole.Viewer }]);
        var access = new SourceAccess(cluster.Source, SourceOwner.Of(cluster.State, cluster.Source, 0), rights, null);

        var shown = access.Show(cluster.Drifts, cluster.Findings);

        Assert.Equal((true, false, false), (access.Sees, access.Manages, access.Has(Right.Operate)));
        Assert.DoesNotMatch("bank|marker|digest|login", $"{shown}");
        Assert.False(access.ReadsLog(cluster.Last()));
    }

    [Theory, InlineData("shop", true), InlineData("bakery", false)]
    public void Whoever_has_added_a_source_manages_it_only_with_the_role_on_its_stacks(string stack, bool manages)
    {
        var cluster = OfDeployer();
        cluster.Push("shop=1");
        var (source, rights) = (cluster.Source, new Rights([new Grant { Stack = stack, Role = UserRole.Deployer }]));

        var access = new SourceAccess(source, SourceOwner.Of(cluster.State, source, 0), rights, source.Owner);

        Assert.Equal((manages, manages), (access.Manages, access.Sees));
    }

    [Theory, InlineData("shop", false), InlineData("bank", true)]
    public void The_subject_of_a_commit_is_only_for_those_whom_it_concerns(string stack, bool isShown)
    {
        var cluster = Following();
        cluster.Push("shop=1", "bank=1");
        cluster.Push("shop=1", "bank=2");
        var (source, rights) = (cluster.Source, new Rights([new Grant { Stack = stack, Role = UserRole.Viewer }]));

        var shown = new SourceAccess(source, SourceOwner.Of(cluster.State, source, 0), rights, null).Show([], []);

        Assert.Equal(isShown, shown.Source.Head.Subject == source.Head.Subject);
    }

    [Theory, InlineData("leads", false), InlineData("support", true)]
    public void A_person_manages_no_source_with_the_rights_of_a_former_group(string former, bool manages)
    {
        var support = new Grantee { Grants = { new Grant { Stack = "wiki", Role = UserRole.Deployer } } };
        var leads = new Grantee { Grants = { new Grant { Role = UserRole.Owner } } };
        var groups = AccountRecords.None.Groups.Add("support", support).Add("leads", leads);
        var accounts = new AccountRecords { Oidc = new OidcProvider(), Groups = groups };
        var kim = new Login { Kind = LoginKind.Oidc, Name = "kim", Groups = { former } };
        var owner = new SourceOwner(kim, accounts, ClusterState.Empty.Access, 0);

        Assert.Equal(manages, new SourceAccess(new GitSource(), owner, new Rights(support.Grants), kim).Manages);
    }

    [Fact]
    public void The_old_name_gets_no_permit_for_the_data_of_a_renamed_stack()
    {
        var (cluster, web) = (Following(), Specs.Service("web").Bind($"{Root}/data"));
        cluster.Push("shop=1");
        cluster.Deploy(Specs.Stack("shop", web));
        cluster.Push("shop=2");
        var run = cluster.Begin();
        var rename = new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } };
        var change = new Change { Operations = { rename, Specs.Put(Specs.Stack("store", web)) } };

        var (state, result) = cluster.State.Apply(change, cluster.State.Revision + 1, cluster.State.Term);

        Assert.Null(result.Refusal);
        Assert.Empty(OwnPaths.Find(state, run, Specs.Stack("shop", web)));
    }

    [Fact]
    public void A_renamed_stack_of_the_source_needs_no_adoption()
    {
        var cluster = Following();
        cluster.Push("shop=1");
        cluster.Deploy(Shop());
        cluster.Permit("shop", "port:25");
        cluster.Cluster.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });

        cluster.Push("store=1");

        Assert.Equal("", cluster.Source.FindStack("store")!.Obstacle);
    }

    private static SourceCluster OfDeployer()
    {
        var cluster = new SourceCluster();
        var owner = cluster.AddDeployer();
        cluster.Permit("shop", "url:forge.example");
        Assert.Null(cluster.Add(Settings(settings => settings.Adopted.Add("shop")), owner));
        return cluster;
    }
}
