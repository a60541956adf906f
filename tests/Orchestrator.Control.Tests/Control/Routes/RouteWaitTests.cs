using Orchestrator.Control.Routes;
using Xunit;

namespace Orchestrator.Tests.Control.Routes;

public sealed class RouteWaitTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void Each_host_waits_for_the_revision_in_which_it_appeared_last()
    {
        var wait = new RouteWait(_time);
        wait.Update(["kept", "returning"], 5);
        wait.Update(["kept"], 6);
        wait.Update(["kept", "returning"], 9);
        Assert.Equal((false, true), (wait.IsOver("kept", 4), wait.IsOver("kept", 5)));
        Assert.Equal((false, true), (wait.IsOver("returning", 8), wait.IsOver("returning", 9)));
    }

    [Fact]
    public void A_node_that_never_confirms_delays_the_order_only_up_to_the_limit()
    {
        var wait = new RouteWait(_time);
        wait.Update(["shop"], 5);
        _time.Advance(RouteWait.Longest);
        wait.Update(["shop"], 6);
        Assert.True(wait.IsOver("shop", 0));
    }
}
