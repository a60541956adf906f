using System.Net;
using Orchestrator.Linux.Netlink;
using Xunit;

namespace Orchestrator.Tests.Linux;

public sealed class SctpListenersTests
{
    /// <summary>The line has the format of Linux 6.1.</summary>
    [Fact]
    public void A_socket_has_its_port_on_each_of_its_addresses() => Assert.Equal(
        [
            new(PortProtocol.Sctp, IPAddress.Parse("10.0.0.1"), 5060, false, 11804),
            new(PortProtocol.Sctp, IPAddress.IPv6Any, 5060, false, 11804),
        ],
        SctpListeners.Parse("        0000000000000000 0000000000000000 2   10  12   5060      0 11804 10.0.0.1 "
            + "0000:0000:0000:0000:0000:0000:0000:0000 "));

    [Theory]
    [InlineData("")]
    [InlineData(" ENDPT     SOCK   STY SST HBKT LPORT   UID INODE LADDRS")]
    [InlineData("a b 2 10 12 70000 0 1 10.0.0.1")]
    public void Other_lines_are_skipped(string line) => Assert.Empty(SctpListeners.Parse(line));
}
