using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>A stack keeps its rules and its rights under a new name.</summary>
public sealed class StackRenameTests
{
    private readonly RiskyCluster _shop = new RiskyCluster();

    public StackRenameTests()
    {
        _shop.Apply(Web);
        Update(new UpdatePolicyRequest { Stack = "shop", Allow = { "port:25" }, Replicas = 5 });
    }

    private static ServiceSpec Web => RiskyCluster.Db(RiskyCluster.Volume("data")).Route("shop.test");

    private ClusterState State => _shop.Cluster.State;

    [Fact]
    public void A_name_with_other_rules_is_refused()
    {
        Update(new UpdatePolicyRequest { Stack = "store", Allow = { "port:53" } });

        Assert.Contains("has other permits", Rename("store")?.Message);
    }

    [Fact]
    public void A_permit_that_is_withdrawn_before_the_first_apply_does_not_return()
    {
        Rename("store");

        Update(new UpdatePolicyRequest { Stack = "shop", Deny = { "port:25" } });

        Assert.Empty(State.Accounts.Policies["store"].Permits);
    }

    [Fact]
    public void An_abandoned_name_keeps_no_permit()
    {
        Rename("store");
        Rename("shop");

        Assert.Equal(["shop"], State.Accounts.Policies.Keys);
    }

    [Fact]
    public void The_new_name_needs_no_permit_for_its_own_host()
    {
        Rename("store");

        Assert.Empty(new StackNeeds(State, _shop.Put("store", Web).PutStack.Spec).Find());
    }

    [Fact]
    public void The_channel_of_the_stack_follows_it()
    {
        var channel = new AlertChannel { Name = "team", Stack = "shop" };
        _shop.Do(new Operation { ChangeAlerts = new ChangeAlerts { PutChannel = channel } });
        Rename("store");

        _shop.Do(_shop.Put("store", Web));

        Assert.Equal("store", State.Alerts.Channels.Single().Stack);
    }

    [Fact]
    public void The_data_of_a_preview_is_no_risk()
    {
        var preview = _shop.Put("shop.pr-1", RiskyCluster.Db(RiskyCluster.Volume("data")));
        preview.PutStack.Spec = PreviewSpec.Of(preview.PutStack.Spec).Spec;
        preview.PutStack.Preview = new PreviewOptions();
        _shop.Do(preview);
        Rename("store");

        Assert.Empty(_shop.Examine(_shop.Put("store", Web)));
    }

    [Theory, InlineData("shop", true), InlineData("bank", false)]
    public void The_advice_to_rename_names_only_a_stack_that_the_caller_sees(string seen, bool isNamed)
    {
        var names = new ForeignNames(State, new Rights([new Grant { Stack = seen, Role = UserRole.Owner }]));

        Assert.Equal(isNamed, names.Hide("first run `orc stack rename shop bank`").Contains("shop"));
    }

    [Fact]
    public void A_network_with_a_name_goes_to_the_new_stack()
    {
        Operation Put(string stack) => Specs.Put(_shop.Put(stack, Web).PutStack.Spec
            .With(spec => spec.Networks.Add(new NetworkSpec { Name = "edge", Id = "edge" })));
        _shop.Do(Put("shop"));
        Rename("store");

        _shop.Do(Put("store"));

        Assert.Equal("store", State.Networks["edge"].Stack);
    }

    [Fact]
    public void A_stack_that_gets_its_first_name_back_owns_its_volumes_again()
    {
        Rename("store");
        _shop.Do(_shop.Put("store", Web));
        _shop.Do(new Operation { RenameStack = new RenameStack { Name = "store", To = "shop" } });

        Assert.Empty(new StackNeeds(State, _shop.Put("shop", Web).PutStack.Spec).Find());
        _shop.Apply(Web);

        Assert.Equal("shop", State.Volumes.Values.Single().Stack);
    }

    [Fact]
    public void A_volume_that_no_service_mounts_follows_its_stack()
    {
        var archive = RiskyCluster.Db(RiskyCluster.Volume("old"), "archive");
        _shop.Apply(Web, archive);
        _shop.Apply(Web);
        Rename("store");

        _shop.Do(_shop.Put("store", Web));
        Assert.Equal("store", State.Volumes["shop_old"].Stack);
        _shop.Do(_shop.Put("store", Web, archive));

        Assert.Equal(["shop_data", "shop_old"], State.Volumes.Keys);
    }

    [Fact]
    public void A_volume_that_is_added_after_the_rename_needs_another_one()
    {
        var late = RiskyCluster.Db(RiskyCluster.Volume("late"), "late");
        Rename("store");
        _shop.Apply(Web, late);

        Assert.Contains("repeat `orc stack", _shop.Cluster.Propose(_shop.Put("store", Web, late)).Refusal?.Message);
        Rename("store");

        Assert.Empty(_shop.Do(_shop.Put("store", Web, late)));
        Assert.Equal(["shop_data", "shop_late"], State.Volumes.Keys);
    }

    [Fact]
    public void The_first_plan_names_the_services_that_the_new_file_lacks()
    {
        Rename("store");

        var plan = StackPlan.Compute(State, Specs.Stack("store", Specs.Service("hello")));

        Assert.Contains(plan, action => action is { Verb: PlannedVerb.Remove, Name: "db" });
    }

    [Fact]
    public void A_new_stack_of_the_old_name_has_no_permits_and_does_not_get_the_data()
    {
        var (db, blog) = (Web.Bind("/srv/orc-stacks/shop/d"), Specs.Service("blog").Bind("/srv/orc-stacks/shop/d"));
        _shop.Apply(db);
        Rename("store");
        _shop.Do(_shop.Put("store", db));

        Assert.Empty(State.Accounts.PolicyOf("shop").Permits);
        Assert.Equal(["port:25"], State.Accounts.PolicyOf("store").Permits);
        Assert.Contains(_shop.Examine(_shop.Put("shop", blog)), risk => risk.Kind == RiskKind.SecondWriter);
    }

    private void Update(UpdatePolicyRequest update) =>
        _shop.Cluster.Do(new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = update } });

    private Refusal? Rename(string to) =>
        _shop.Cluster.Propose(new Operation { RenameStack = new RenameStack { Name = "shop", To = to } }).Refusal;
}
