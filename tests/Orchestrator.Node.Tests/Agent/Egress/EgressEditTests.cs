using System.Net;
using System.Net.Sockets;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Tests.Agent.Endpoints;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Egress;

/// <summary>Changes the lists of a replica that runs.</summary>
[Collection(nameof(DnsServerTests))]
[AfterGate]
public sealed class EgressEditTests : EgressLab
{
    [Fact]
    public async Task A_narrower_list_ends_only_the_connections_that_it_forbids()
    {
        var limited = await StartAsync([$"{Far.Address}", $"{Other.Address}"]);
        using var kept = Connect(limited, Far);
        using var ended = Connect(limited, Other);
        using var datagrams = Client.UdpSocket(limited.NetnsPath, Other.Address, 80);
        Assert.StartsWith("other", Client.Udp(datagrams));

        await ChangeAsync(limited, $"{Far.Address}");

        Assert.Equal((true, false), (kept.Carries(), ended.Carries()));
        Assert.Equal((Refused, Refused), (Client.Udp(datagrams), Call(limited, Other.Address)));
    }

    [Fact]
    public async Task An_address_stays_open_only_while_its_name_is_allowed()
    {
        var limited = await StartAsync(["far.test", "other.test"]);
        Resolve(limited, "far.test");
        NameServer.Addresses = [Other.Address];
        Resolve(limited, "other.test");
        using var kept = Connect(limited, Far);
        using var ended = Connect(limited, Other);

        await ChangeAsync(limited, "far.test:80", $"far.test:{kept.Port}");

        Assert.Equal((true, false), (kept.Carries(), ended.Carries()));
        Assert.Equal(("far", Refused), (Call(limited, Far.Address), Call(limited, Far.Address, 81)));
        Assert.Equal(Refused, Call(limited, Other.Address));
    }

    [Fact]
    public async Task A_wider_list_keeps_the_addresses_of_an_earlier_agent()
    {
        var limited = await StartAsync(["far.test"]);
        Resolve(limited, "far.test");
        await StopAgentAsync();
        await StartAgentAsync();

        await ChangeAsync(limited, "far.test", $"{Other.Address}");

        Assert.Equal(("far", "other"), (Call(limited, Far.Address), Call(limited, Other.Address)));
    }

    [Fact]
    public async Task An_edit_during_the_preparation_of_a_replica_counts_from_its_start()
    {
        await Guard.ChangeListsAsync([new Assignments { Put = { ReplicaOf("r0", []) } }]);

        Assert.Equal(Refused, Call(await StartAsync([$"{Far.Address}"]), Far.Address));
    }

    private static Connection Connect(Attachment from, LabHost to)
    {
        using var listener = SocketIn(to.NetnsPath);
        listener.Bind(new IPEndPoint(IPAddress.IPv6Any, 0));
        listener.Listen();
        var (client, port) = (SocketIn(from.NetnsPath), ((IPEndPoint)listener.LocalEndPoint!).Port);
        client.Connect(to.Address, port);
        return new Connection(client, listener.Accept(), port);
    }

    private Task ChangeAsync(Attachment replica, params string[] list) =>
        Guard.ChangeListsAsync([new Assignments { Put = { ReplicaOf(replica.ContainerId, list) } }]);

    private sealed record Connection(Socket Client, Socket Server, int Port) : IDisposable
    {
        // The server gets the byte, or the client gets a reset.
        public bool Carries()
        {
            Client.Send("?"u8);
            List<Socket> readable = [Client, Server];
            Socket.Select(readable, null, null, TimeSpan.FromSeconds(20));
            return Assert.Single(readable) == Server;
        }

        public void Dispose()
        {
            Client.Dispose();
            Server.Dispose();
        }
    }
}
