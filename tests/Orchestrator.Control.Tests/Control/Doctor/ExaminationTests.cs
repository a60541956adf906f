using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using ApiClient = Orchestrator.Model.Api.ApiClient;

namespace Orchestrator.Tests.Control.Doctor;

public sealed class ExaminationTests
{
    [Fact]
    public async Task Nodes_try_the_way_that_containers_packets_take_with_packets_of_their_size()
    {
        await using var group = await ServerGroup.StartAsync(1);
        using var first = await RegisterAsync(group, "n1", "10.9.0.1", 9000);
        using var second = await RegisterAsync(group, "n2", "10.9.0.2", 1400);
        using var examining = new ApiClient(group.Channel(Role.Admin)).ExamineAsync(new(), cancellationToken: ServerGroup.Deadline);
        await first.UntilAsync(m => m.OpenStream is not null);
        var asked = first.Last.OpenStream.Examination;
        Assert.Equal(("n2", "10.9.0.2"), (Assert.Single(asked.Peers).NodeId, asked.Peers[0].Address));
        Assert.Equal(1400, asked.WholeBytes);
    }

    [Fact]
    [AfterGate]
    public async Task The_quick_answer_names_a_lost_server()
    {
        await using var group = await ServerGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var api = new ApiClient(group.Channel(Role.Admin, "someone", leader));

        await group.StopAsync(group.Servers.First(server => server != leader));

        await Wait.UntilAsync(() => api.Examine(new() { Quick = true }, cancellationToken: ServerGroup.Deadline)
            .Findings.Any(finding => finding.Subject == "server"));
    }

    private static async Task<FakeAgent> RegisterAsync(ServerGroup group, string id, string dataAddress, int mtu)
    {
        var description = Specs.Node(4, 4096);
        (description.Address, description.DataAddress, description.DataMtu) = ($"192.0.2.{id[1..]}", dataAddress, mtu);
        var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, id), id, description);
        await agent.UntilAsync(m => m.Assignments is not null);
        return agent;
    }
}
