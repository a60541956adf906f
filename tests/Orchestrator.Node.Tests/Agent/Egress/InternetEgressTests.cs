using System.Net;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Tests.Agent.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Agent.Egress;

/// <summary>The lab's hosts have addresses for documentation, which count as public ones.</summary>
[Collection(nameof(DnsServerTests))]
[AfterGate]
public sealed class InternetEgressTests : EgressLab
{
    [Fact]
    public async Task The_internet_has_no_node_and_only_the_listed_ports()
    {
        var limited = await StartAsync(["*:80"]);

        Assert.Equal(("far", "far"), (Call(limited, Far.Address), Call(limited, Ipv6Of(Far))));
        Assert.Equal(Refused, Call(limited, Far.Address, 81));
        Assert.All([A.Address, Ipv6Of(A), B.Address], node => Assert.Equal(Refused, Call(limited, node)));
        Assert.Equal("other", Call(limited, Other.Address));
        await FollowAsync(Plan with { Peers = [.. Plan.Peers, Other.AsPeer(18)] });
        Assert.Equal(Refused, Call(limited, Other.Address));
    }

    [Theory, InlineData("172.29.0.8", DnsMessage.TypeA), InlineData("fd77::8", DnsMessage.TypeAaaa)]
    public async Task Only_the_owner_can_open_a_private_address(string text, ushort type)
    {
        var hidden = IPAddress.Parse(text);
        Far.Run("ip", "address", "add", text, "dev", "lo");
        A.Run("ip", "route", "add", text, "via", $"{(type == DnsMessage.TypeA ? Far.Address : Ipv6Of(Far))}");
        NameServer.Addresses = [hidden];

        Assert.Equal(Refused, await ReachAsync(null, ["*"]));
        Assert.Equal(Refused, await ReachAsync(["db.test", text], ["*"]));
        Assert.Equal("far", await ReachAsync(null, ["*", "db.test"]));
        Assert.Equal("far", await ReachAsync(null, ["*", text]));

        async Task<string> ReachAsync(string[]? own, string[] demanded)
        {
            var limited = await StartAsync(own, demanded);
            Assert.Equal(DnsCode.NoError, Resolve(limited, "db.test", type: type));
            return Call(limited, hidden);
        }
    }
}
