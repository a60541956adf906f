using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Previews;
using Xunit;

namespace Orchestrator.Tests.Model.Previews;

public sealed class PreviewPortTests
{
    private const string Name = "shop.pr-1";

    private readonly FakeCluster _cluster = new FakeCluster();

    public PreviewPortTests()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Fourth } });
        _cluster.AddNode("a");
        Apply("shop", 5432);
    }

    [Theory, InlineData(PortMode.Ingress), InlineData(PortMode.Host)]
    public void A_preview_leaves_its_port_to_a_real_stack_and_keeps_the_new_one(PortMode mode)
    {
        Apply(Name, 5432, mode);
        Apply("shop.pr-2", 5432, mode);

        Apply("bank", 61_000, mode);

        Assert.Equal((1, 1), (_cluster.Running("bank/db"), _cluster.Running($"{Name}/db")));
        Assert.Equal((61_002, 61_001), (PortOf(Name), PortOf("shop.pr-2")));
        Assert.Equal(["61002/tcp"], PreviewAddresses.Of(_cluster.State.Stacks[Name].Spec));
        Apply("bank", 5433, mode);
        Apply(Name, 5432, mode);
        Assert.Equal(61_002, PortOf(Name));
    }

    [Fact]
    public void A_rollback_gets_its_port_back()
    {
        Apply("bank", 61_000, PortMode.Host);
        Apply("bank", 5433);
        Apply(Name, 5432);

        var undo = new SteerRollout { ServiceId = "bank/db", Verb = RolloutVerb.RolloutUndo };
        _cluster.Do(new Operation { SteerRollout = undo });

        Assert.Equal((61_000, 61_001), (PortOf("bank"), PortOf(Name)));
    }

    [Theory, InlineData(61_001, 61_002), InlineData(61_002, 61_001)]
    public void A_range_takes_the_port_of_a_preview_only_if_it_has_no_other(int last, int ofPreview)
    {
        Apply("shop", 61_000);
        Apply(Name, 5432);

        Apply("bank", 61_000, last: last);

        Assert.Equal((last, ofPreview), (PortOf("bank"), PortOf(Name)));
    }

    private int PortOf(string stack) => _cluster.State.Services[$"{stack}/db"].Spec.Ports.Single().Published;

    private void Apply(string stack, int published, PortMode mode = PortMode.Ingress, int last = 0)
    {
        var port = new PortSpec { Target = 5432, Published = published, PublishedLast = last, Mode = mode };
        var sent = Specs.Stack(stack, Specs.Service("db").With(db => db.Ports.Add(port)));
        var spec = PreviewNames.IsPreview(stack) ? PreviewSpec.Of(sent).Spec : sent;
        FreePorts.Choose(spec, _cluster.State);
        _cluster.Do(Specs.Put(spec));
        _cluster.Settle();
    }
}
