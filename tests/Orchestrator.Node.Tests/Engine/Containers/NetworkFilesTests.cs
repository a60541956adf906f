using System.Net;
using Orchestrator.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

public sealed class NetworkFilesTests
{
    private const string Machine = "domain old.example\nsearch corp.example  lab.example\nnameserver 192.0.2.1\noptions edns0\n";
    private static readonly IPAddress[] s_server = [IPAddress.Parse("192.0.2.9")];

    [Fact]
    public void A_container_searches_the_domains_of_its_machine_after_the_name_itself() =>
        Assert.Equal(
            "search corp.example lab.example\nnameserver 192.0.2.9\noptions ndots:0\n",
            NetworkFiles.ResolvConf(new DnsOptions(s_server, []), Machine));

    [Fact]
    public void Domains_and_options_of_the_container_come_first()
    {
        Assert.Equal(
            "search own.example\nnameserver 192.0.2.1\noptions timeout:2 ndots:0\n",
            NetworkFiles.ResolvConf(new DnsOptions([], ["own.example"]) { Options = ["timeout:2"] }, Machine));
        Assert.Equal(
            "search .\nnameserver 192.0.2.9\noptions ndots:2\n",
            NetworkFiles.ResolvConf(new DnsOptions(s_server, ["."]) { Options = ["ndots:2"] }, Machine));
    }

    [Fact]
    public void Without_wishes_a_container_has_the_file_of_its_machine() =>
        Assert.Equal(Machine, NetworkFiles.ResolvConf(new DnsOptions(), Machine));
}
