using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Alerts;

public sealed class ReplacedChannelTests
{
    [Fact]
    public void A_replaced_channel_is_told_the_open_alerts_again()
    {
        var cluster = new FakeCluster();
        void Change(ChangeAlerts change) => cluster.Do(new Operation { ChangeAlerts = change });
        Change(new ChangeAlerts { PutChannel = new() { Name = "ops" }, Put = { new Alert { Id = "a" } } });
        Change(new ChangeAlerts { Delivery = new AlertDelivery { Channel = "ops", Started = { "a" } } });

        Change(new ChangeAlerts { PutChannel = new() { Name = "ops", Host = "pager.test" } });

        Assert.Empty(Assert.Single(cluster.State.Alerts.Alerts).Told);
    }
}
