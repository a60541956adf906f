using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Machine;

/// <summary>Tests the options of compose files that decide how a service is found and who may call it.</summary>
public sealed class CallerTests : MachineTest
{
    private readonly Machine _machine;

    public CallerTests(Machine machine)
    {
        Machine.NeedsRoot();
        _machine = machine;
    }

    [Fact]
    public async Task A_service_is_found_by_name_and_port_and_answers_only_whom_it_allows()
    {
        var file = Path.Combine(_machine.Directory, "callers.yaml");
        await File.WriteAllTextAsync(file, $$"""
            name: callers
            services:
              store:
                image: "{{Machine.Image}}"
                command: [sh, -c, "echo stored > /tmp/index.html; exec httpd -f -p 80 -h /tmp"]
                init: true
                ports: [{ name: http, target: 80 }]
                x-orc-allow: [caller]
                deploy: { endpoint_mode: dnsrr }
              caller: { image: "{{Machine.Image}}", command: [sleep, "1000"], init: true }
              other: { image: "{{Machine.Image}}", command: [sleep, "1000"], init: true }
            """);
        (await _machine.OrcAsync("apply", "-f", file)).Succeeded();
        await Wait.UntilAsync("an answer for the caller", async () => await AskAsync("caller.1") == "stored\n");
        Assert.Equal("", await AskAsync("other.1"));
        Assert.Equal("\0P\u0005store\u00011\u0007callers\0", await PlaceAsync("other"));
        (await _machine.OrcAsync("stack", "rm", "callers")).Succeeded();
    }

    /// <summary>Returns the port and the host of the only SRV record of _http._tcp.store, in the format of DNS. The
    /// test sends the query itself, because the image's busybox cannot query SRV records.</summary>
    private async Task<string> PlaceAsync(string asker)
    {
        var replicas = Machine.Json((await _machine.OrcAsync("ps", "callers", "-o", "json")).Succeeded()).AsArray();
        var replica = replicas.Single(r => $"{r!["service"]}" == asker)!;
        using var socket = Namespaces.InNetwork(
            Path.Combine(_machine.Directory, "run/netns", $"{replica["id"]}"), () => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        socket.ReceiveTimeout = 5000;
        var gateway = IPAddress.Parse($"{replica["observed"]!["addresses"]!["callers_default"]}").GetAddressBytes();
        byte[] query = [0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, .. "\u0005_http\u0004_tcp\u0005store\0"u8, 0, 33, 0, 1];
        socket.SendTo(query, new IPEndPoint(new IPAddress([.. gateway[..3], 1]), 53));
        var answer = new byte[512];
        var length = socket.Receive(answer);
        // In the answer, the port and the host follow the name, type, class, time to live, length, priority and weight.
        var place = answer[(query.Length + 16)..length];
        return Encoding.ASCII.GetString(place, 0, 2 + place.AsSpan(2).IndexOf((byte)0) + 1);
    }

    // The wget of a static busybox cannot resolve names, but its nslookup can.
    private async Task<string> AskAsync(string replica) => (await _machine.OrcAsync(
        "exec", replica, "sh", "-c", @"printf 'GET / HTTP/1.0\r\n\r\n' | nc -w 2 $(nslookup store | tail -n 3 | sed -n 's/^Address: //p') 80 | tail -n 1")).Output;
}
