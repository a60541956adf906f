using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

/// <summary>A new network never takes addresses that the machines need.</summary>
public sealed class SubnetChoiceTests
{
    private readonly FakeCluster _cluster = new();

    public SubnetChoiceTests()
    {
        _cluster.AddNode("a");
        _cluster.Do(new Operation { PutCluster = new() { Id = "c", FormatLevel = FormatLevel.Newest } });
    }

    [Fact]
    public void The_address_of_a_server_is_avoided()
    {
        var server = new ServerMember
        {
            Id = "s", Hostname = "s1", ApiAddress = "10.160.0.1:4600", RaftAddress = "10.160.0.1:4601",
        };
        _cluster.Do(new Operation { PutServer = new() { Server = server } });

        Assert.Equal("10.161.0.0/16", Create("one"));
        Assert.Contains("the address of server s1", Create("two", "10.160.0.0/24"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.160.0.53", "192.168.0.0/24", "10.161.0.0/16")]
    [InlineData("8.8.8.8", "10.160.0.0/15", "10.162.0.0/16")]
    [InlineData("10.160.9.9", "10.0.0.0/8", "10.161.0.0/16")]
    [InlineData("8.8.8.8", "no route", "10.160.0.0/16")]
    public void Name_servers_are_avoided_and_routes_if_possible(string host, string route, string subnet)
    {
        var around = new Surroundings { Hosts = { host }, Routes = { route } };
        _cluster.Do(new Operation { SetSurroundings = new() { NodeId = "a", Surroundings = around } });

        Assert.Equal(subnet, Create("one"));
    }

    [Theory]
    [InlineData("100.64.0.0/10", "100.64.0.0/16", "100.65.0.0/16")]
    [InlineData("172.20.0.0/16", "172.20.0.0/20", "172.20.16.0/20")]
    [InlineData("192.168.64.0/22", "192.168.64.0/24", "192.168.65.0/24")]
    public void The_pool_is_a_setting(string pool, string first, string second)
    {
        _cluster.Do(new Operation { UpdateCluster = new() { SubnetPool = pool } });

        Assert.Equal((first, second), (Create("one"), Create("two")));
        Assert.NotNull(_cluster.Propose(new Operation { UpdateCluster = new() { SubnetPool = "10.0.0.1/8" } }).Refusal);
    }

    private string Create(string name, string subnet = "") =>
        _cluster.Propose(new Operation { CreateNetwork = new() { Name = name, Subnet = subnet } }).Refusal?.Message
        ?? _cluster.State.Networks[name].Subnet;
}
