using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Standbys;
using Orchestrator.Tests.Model.Standbys;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Fencing;

/// <summary>Users hear of it if the reboot of the only server would stop a service with a standby.</summary>
public sealed class LoneServerTests
{
    [Theory]
    [InlineData("server", true, false)]
    [InlineData("server", false, true)]
    [InlineData("b", true, true)]
    [InlineData("a", false, false)]
    [InlineData("b one two", false, false)]
    public void The_doctor_reports_a_standby_that_cannot_extend_the_lease(string servers, bool extends, bool reports)
    {
        var story = new StandbyStory(extends: extends);
        story.ReportCopy("b");
        AddServers(story.Cluster, servers);

        Assert.Equal(
            reports ? [LoneServer.Remedy] : [],
            StandbyHealth.Findings(story.Cluster.State, story.Facts).Select(finding => finding.Remedy));
    }

    [Theory]
    [InlineData("server", 0, false)]
    [InlineData("b", 0, true)]
    [InlineData("b", 300_000, false)]
    public void A_plan_warns_unless_two_allowed_nodes_are_apart_from_the_server(string server, long afterMs, bool warns)
    {
        var cluster = new StandbyStory(extends: true).Cluster;
        AddServers(cluster, server);
        var service = DataCluster.WithStandby().With(db => db.FenceAfterMs = afterMs)
            .With(db => db.Constraints.Add(["node.hostname!=c", "node.hostname!=d"]));

        var warnings = StandbyRules.Warnings(Specs.Stack("shop", service).WithItsVolumes(), cluster.State);

        Assert.Equal(warns, warnings.Any(warning => warning.Contains("if the only server is away for 20")));
    }

    [Fact]
    public void The_machine_of_the_only_server_is_the_last_choice_for_a_standby()
    {
        var story = new StandbyStory(extends: true);
        AddServers(story.Cluster, "c");

        story.Cluster.Drain("b");
        story.Pass(0);

        Assert.Equal("d", story.Group.Record.NodeId);
    }

    private static void AddServers(FakeCluster cluster, string hostnames) =>
        cluster.Do(hostnames.Split(' ').Select(name => new Operation
        {
            PutServer = new PutServer { Server = new ServerMember { Id = name, Hostname = name } },
        }));
}
