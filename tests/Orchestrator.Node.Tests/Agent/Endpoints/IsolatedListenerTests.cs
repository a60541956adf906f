using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Tests.Engine.Containers;
using Xunit;
using static Orchestrator.Tests.Engine.Containers.IsolatedLab;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>The agent's DNS port in the network of an isolated container.</summary>
public sealed class IsolatedListenerTests
{
    [Fact]
    public async Task A_socket_that_stays_open_gets_answers_from_each_new_agent()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.At(IsolationLevel.User));
        var network = $"/proc/{container.Record.Process!.Pid}/ns/net";
        using var client = Namespaces.InNetwork(network, () => new UdpClient(AddressFamily.InterNetwork));
        client.Connect(Attachment.InnerDnsServer, 53);

        foreach (var agent in (byte[])[1, 2])
        {
            await using var listener = new DnsListener(
                new IPEndPoint(Attachment.InnerDnsServer, 0), (_, _, _, _) => Task.FromResult<byte[]?>([agent]),
                NullLogger.Instance);
            ContainerListener.Open(listener, network);
            await client.SendAsync(new byte[12], Stop);
            Assert.Equal(agent, (await client.ReceiveAsync(Stop).AsTask().WaitAsync(Wait.Limit, Stop)).Buffer[0]);
        }
    }
}
