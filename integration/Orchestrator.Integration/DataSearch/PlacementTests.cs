using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration.DataSearch;

public sealed class PlacementTests
{
    private static readonly Placement s_healthy = new("agent1", "agent2", 900, IsOwnerRemoved: false, IsHeld: false);

    [Fact]
    public void Old_files_are_not_the_volume() => Assert.Equal(s_healthy, Placement.Find(JsonNode.Parse("""
        [{"name": "v", "hostname": "agent3", "copy": {"leftBehind": true}},
         {"name": "v", "hostname": "agent1", "copy": {}, "standby": {"hostname": "agent2", "lagMs": "900"}}]
        """)!.AsArray(), "v"));

    [Fact]
    public void Each_role_has_a_worker_also_among_two()
    {
        Assert.Equal(Lab.Agents, Enum.GetValues<Role>().Select(role => s_healthy.WorkerFor(role, Lab.Agents)));
        Assert.Equal("agent2", s_healthy.WorkerFor(Role.Other, Lab.Agents[..2]));
        Assert.Equal("agent2", (s_healthy with { Standby = "" }).WorkerFor(Role.Standby, Lab.Agents[..2]));
    }

    [Theory]
    [InlineData("agent2", false, null)]
    [InlineData("", false, "agent1")]
    [InlineData("agent2", true, "agent2")]
    [InlineData("agent3", true, null)]
    public void The_last_copy_is_that_of_a_lone_owner_or_of_a_standby_that_had_one(
        string standby, bool isOwnerRemoved, string? last)
    {
        var now = s_healthy with { Standby = standby, IsOwnerRemoved = isOwnerRemoved };
        Assert.Equal(last, Lab.Agents.SingleOrDefault(node => now.IsLastCopyOn(node, s_healthy)));
    }
}
