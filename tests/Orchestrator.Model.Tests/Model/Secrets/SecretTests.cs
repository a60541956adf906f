using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Secrets;

/// <summary>Tests when the contents of secrets are replaced and deleted. ConvergenceTests checks that no content is
/// deleted while it is in use.</summary>
public sealed class SecretTests
{
    private readonly FakeCluster _cluster = new();

    public SecretTests() => _cluster.AddNode("a");

    [Fact]
    public void Another_content_rolls_the_service_and_the_old_one_stays_while_it_can_be_returned_to()
    {
        Apply("v1");
        var first = Assert.Single(_cluster.State.Replicas.Values);
        Apply("v1");
        Assert.Same(first.Spec, Assert.Single(_cluster.State.Replicas.Values).Spec);
        Apply("v2");
        Assert.Equal("v2", Assert.Single(_cluster.State.Replicas.Values, r => r.IsLive()).Spec.Container.Secrets[0].Version);
        Assert.Equal(["v1", "v2"], _cluster.State.Secrets.Keys);
        _cluster.Do(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo } });
        _cluster.Settle();
        Assert.Equal("v1", Assert.Single(_cluster.State.Replicas.Values, r => r.IsLive()).Spec.Container.Secrets[0].Version);
        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        _cluster.Settle();
        Assert.Empty(_cluster.State.Secrets);
    }

    [Fact]
    public void A_service_that_is_added_alone_leaves_the_others_with_their_secrets_and_replicas()
    {
        Apply("v1");
        var before = _cluster.Live("web");
        var part = new StackSpec { Name = "shop" };
        part.Services.Add(new ServiceSpec(before[0].Spec) { Name = "db", Container = new() { Image = "db" } });

        _cluster.Do(new Operation { PutStack = new() { Spec = StackMerge.Add(_cluster.State, part) } });
        _cluster.Settle();

        Assert.Equal(before, _cluster.Live("web"));
        Assert.Single(_cluster.Live("db"));
    }

    [Fact]
    public void A_spec_that_names_a_content_which_is_gone_is_refused()
    {
        var refusal = _cluster.Propose(new Operation { PutStack = new() { Spec = Stack("v1") } }).Refusal;
        Assert.Equal(RefusalKind.Conflict, refusal.Kind);
        Assert.Contains("secret key was removed meanwhile", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void One_of_the_clusters_own_stays_unused_and_is_not_removed_while_it_is_used()
    {
        _cluster.Do(Create("v1"));
        Assert.Contains("--replace", _cluster.Propose(Create("v2")).Refusal.Message, StringComparison.Ordinal);
        _cluster.Do(new Operation { PutStack = new() { Spec = Stack("v1") } });
        _cluster.Settle();
        _cluster.Do(Create("v2", replace: true));
        Assert.Equal(["v1", "v2"], _cluster.State.Secrets.Keys);
        Assert.Contains("shop/web uses it", _cluster.Propose(Remove()).Refusal.Message, StringComparison.Ordinal);
        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        _cluster.Settle();
        Assert.Equal(["v2"], _cluster.State.Secrets.Keys);
        _cluster.Do(Remove());
        Assert.Empty(_cluster.State.Secrets);
        Assert.Equal(RefusalKind.NotFound, _cluster.Propose(Remove()).Refusal.Kind);
    }

    [Fact]
    public void The_plan_says_that_it_changed_and_not_how()
    {
        Apply("v1");
        var actions = Orchestrator.Model.Stacks.StackPlan.Compute(_cluster.State, Stack("v2"));
        Assert.Equal(["secret key: changed"], actions.Single(a => a.Kind == "service").Fields);
        Assert.Equal(["content: changed"], actions.Single(a => a.Kind == "secret").Fields);
        Assert.DoesNotContain("v2", string.Concat(actions), StringComparison.Ordinal);
    }

    [Fact]
    public void What_is_wrong_with_one_is_said_without_what_it_holds()
    {
        var stack = Stack("").With(s =>
        {
            s.Secrets.Add(new SecretSpec { Name = "big", Content = ByteString.CopyFrom(new byte[SecretRules.SecretBytesMax + 1]) });
            s.Secrets.Add(new SecretSpec { Name = "page", Kind = SecretKind.Config, Template = true, Content = ByteString.CopyFromUtf8("hunter2 {{secret \"other\"}}") });
            s.Services[0].Container.Secrets.Add(new SecretMount { Source = "page", Kind = SecretKind.Config, Target = "/run/secrets/key" });
            s.Services[0].Container.Secrets.Add(new SecretMount { Source = "gone", Target = "x" });
        });
        var errors = string.Join('\n', StackValidation.Validate(stack, ClusterState.Empty));
        Assert.Contains("secret big: has 500 KiB; at most 500 KiB are accepted", errors, StringComparison.Ordinal);
        Assert.Contains("service web: config page is a template that needs secret other", errors, StringComparison.Ordinal);
        Assert.Contains("have the target /run/secrets/key", errors, StringComparison.Ordinal);
        Assert.Contains("secret gone is not defined", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", errors, StringComparison.Ordinal);
    }

    private void Apply(string version)
    {
        _cluster.Do(Specs.Put(Stack(version)));
        _cluster.Settle();
    }

    private static StackSpec Stack(string version) => Specs.Stack("shop", Specs.Service("web")).WithSecret("web", "key", version);

    private static Operation Create(string version, bool replace = false) =>
        new() { PutSecret = new() { Secret = new Secret { Name = "key", Version = version }, Replace = replace } };

    private static Operation Remove() => new() { RemoveSecret = new() { Name = "key" } };
}
