using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class StackEditTests
{
    private static readonly Actor s_ann = new Actor { Kind = ActorKind.ActorPerson, Name = "ann" };

    private readonly FakeCluster _cluster = new FakeCluster();

    private ulong Revision => StackEdits.RevisionOf(_cluster.State, "shop");

    private Stack Shop => _cluster.State.Stacks["shop"];

    public static TheoryData<string> Actions { get; } =
        ["applied it", "scaled service web", "rolled back service web", "removed service web", "stopped it"];

    [Theory]
    [MemberData(nameof(Actions))]
    public void An_apply_is_refused_after_the_change_of_another_person(string action)
    {
        Begin(FormatLevel.Fourth);
        var planned = Revision;
        var faster = _cluster.Propose(new Change { Actor = s_ann, Operations = { OperationOf(action) } });

        var refusal = _cluster.Propose(Put("mine", planned)).Refusal;

        Assert.Equal(RefusalKind.Conflict, refusal.Kind);
        Assert.Equal(
            $"stack shop is at revision {faster.Revision}, not {planned}, because context:ann has {action}; look at "
            + "the plan again", refusal.Message);
        Assert.Null(_cluster.Propose(Put("mine", Revision)).Refusal);
    }

    [Fact]
    public void Rollouts_and_the_autoscaler_are_no_edits()
    {
        Begin(FormatLevel.Fourth);
        var planned = Revision;

        _cluster.Do(Specs.Scale("shop/web", 3));
        _cluster.Settle();

        Assert.Null(_cluster.Propose(Put("mine", planned)).Refusal);
    }

    [Fact]
    public void Revision_0_needs_a_new_stack_and_every_other_one_an_existing_stack()
    {
        Begin(FormatLevel.Fourth);
        var planned = Revision;
        Assert.StartsWith("stack shop exists already", _cluster.Propose(Put("b", 0)).Refusal.Message);
        Assert.NotNull(_cluster.Propose(Put("b", planned + 1000)).Refusal);

        _cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });

        Assert.StartsWith("stack shop does not exist now", _cluster.Propose(Put("b", planned)).Refusal.Message);
        Assert.Null(_cluster.Propose(Put("b", 0)).Refusal);
    }

    [Fact]
    public void Below_level_4_the_state_gets_no_new_field()
    {
        Begin(FormatLevel.Third);

        _cluster.Do(Put("b", 1));

        Assert.Null(Shop.LastEdit);
        Assert.Empty(Shop.Origins);
        Assert.Equal(Shop.Revision, Revision);
        Assert.Contains("context:ann has applied it", StackEdits.Check(_cluster.State, "shop", 1)!.Message);
        Assert.Equal(ApplyWay.Unknown, Assert.Single(ApplyOrigins.Of(_cluster.State, Shop)).Way);
    }

    [Fact]
    public void The_origin_of_an_earlier_release_outlasts_many_edits()
    {
        Begin(FormatLevel.Third);
        _cluster.Do(new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Fourth } });

        foreach (var number in Enumerable.Range(0, 12))
            _cluster.Do(new Operation
            {
                PutStack = new PutStack(Put($"v{number}").PutStack) { Way = ApplyWay.Text, IsEdit = true },
            });

        Assert.Equal([(ApplyWay.Text, true), (ApplyWay.Unknown, false)], Shop.Origins.Select(o => (o.Way, o.IsEdit)));
    }

    private static Operation OperationOf(string action) => action.Split(' ')[0] switch
    {
        "applied" => Put("other"),
        "scaled" => Specs.Scale("shop/web", 3),
        "rolled" => new Operation
        {
            SteerRollout = new SteerRollout { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo },
        },
        "removed" => new Operation { RemoveService = new RemoveService { ServiceId = "shop/web" } },
        _ => new Operation { SwitchStack = new SwitchStack { Name = "shop", Stopped = true } },
    };

    private static Operation Put(string image, ulong? expected = null)
    {
        var spec = Specs.Stack("shop", Specs.Service("web", 1, image));
        var put = new PutStack { Spec = spec, AppliedBy = "context:ann" };
        if (expected is { } revision)
            put.ExpectedEdit = revision;
        return new Operation { PutStack = put };
    }

    private void Begin(int level)
    {
        _cluster.Do(new Operation { PutCluster = new() { Id = "test", FormatLevel = level } });
        _cluster.AddNode("a");
        _cluster.Do(Put("first"));
        _cluster.Settle();
        _cluster.Do(Put("second"));
    }
}
