using Xunit;

namespace Orchestrator.Machine;

/// <summary>Tests published ports, name resolution, and the networks that a container can use.</summary>
public sealed class NetworkTests : MachineTest
{
    private const string Serve = "while true; do printf 'HTTP/1.0 200 OK\\r\\n\\r\\nhello\\n' | nc -l -p 80 >/dev/null; done";

    private readonly Machine _machine;

    public NetworkTests(Machine machine)
    {
        Machine.NeedsRoot();
        _machine = machine;
    }

    [Fact]
    public async Task A_published_port_answers_outside_inside_and_only_where_it_was_asked_for()
    {
        var name = await _machine.BackgroundAsync(Serve, "-p", "18081:80", "-p", "127.0.0.1:18082:80", "-p", "80");
        var random = (await _machine.OrcAsync("port", name, "80")).Succeeded().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => l.Split(':')[1]).Single(p => p is not ("18081" or "18082"));
        await AnswersAsync("outside", $"{Machine.Address}:18081");
        await AnswersAsync("outside", $"{Machine.Address}:{random}");
        await AnswersAsync("inside", "127.0.0.1:18081");
        await AnswersAsync("inside", "127.0.0.1:18082");
        Assert.NotEqual(0, (await _machine.ScriptAsync("outside", "curl", "-s", "--max-time", "1", $"http://{Machine.Address}:18082/")).ExitCode);
        Assert.Contains("18081", (await _machine.OrcAsync("run", "--rm", "-p", "18081:1", Machine.Image)).Refused(125), StringComparison.Ordinal);
        await _machine.RemoveAsync(name);
        Assert.NotEqual(0, (await _machine.ScriptAsync("outside", "curl", "-s", "--max-time", "1", $"http://{Machine.Address}:18081/")).ExitCode);
    }

    [Fact]
    public async Task Containers_find_each_other_by_name_and_the_world_through_the_machine()
    {
        var name = await _machine.BackgroundAsync(Serve);
        await Wait.UntilAsync("an answer by name", async () =>
            (await _machine.ShellAsync(Ask($"$(nslookup {name} | tail -n 3 | sed -n 's/^Address: //p')"), "--rm")).Output == "hello\n");
        (await _machine.ShellAsync("ping -c 1 -W 2 10.97.0.2", "--rm")).Succeeded();
        await _machine.RemoveAsync(name);
    }

    [Fact]
    public async Task A_container_can_share_the_network_of_another_or_have_none()
    {
        var interfaces = "ls /sys/class/net | tr '\\n' ' '";
        Assert.Equal("lo ", (await _machine.ShellAsync(interfaces, "--rm", "--network", "none")).Succeeded());
        Assert.Equal("0\n", (await _machine.ShellAsync($"ip -o addr | grep -c '{Machine.Address}/' | grep -q 1; echo $?", "--rm", "--network", "host")).Succeeded());
        var name = await _machine.BackgroundAsync(Serve);
        await Wait.UntilAsync("an answer in the shared network", async () =>
            (await _machine.ShellAsync(Ask("127.0.0.1"), "--rm", "--network", $"container:{name}")).Output == "hello\n");
        Assert.Contains("bridge, host, none", (await _machine.OrcAsync("run", "--rm", "--network", "mine", Machine.Image)).Refused(125), StringComparison.Ordinal);
        await _machine.RemoveAsync(name);
    }

    [Fact]
    public async Task A_container_of_the_machine_joins_an_attachable_network_of_the_cluster()
    {
        (await _machine.OrcAsync("network", "create", "lan", "--subnet", "172.28.0.0/24")).Succeeded();
        await Wait.UntilAsync("the network on this machine", async () =>
            (await _machine.ShellAsync("true", "--rm", "--network", "lan")).ExitCode == 0);
        var name = await _machine.BackgroundAsync(Serve, "--network", "lan");
        Assert.StartsWith("172.28.0.", await _machine.InspectAsync(name, "{{.NetworkSettings.IPAddress}}"), StringComparison.Ordinal);
        await Wait.UntilAsync("an answer by name", async () =>
            (await _machine.ShellAsync(Ask($"$(nslookup {name} | tail -n 3 | sed -n 's/^Address: //p')"), "--rm", "--network", "lan")).Output == "hello\n");
        await Wait.UntilAsync("the leader to know who is on it", async () =>
            (await _machine.OrcAsync("network", "inspect", "lan")).Output.Contains($"container {name} on ", StringComparison.Ordinal));
        Assert.Contains($"container {name} on ", (await _machine.OrcAsync("network", "rm", "lan")).Refused(), StringComparison.Ordinal);
        var other = await _machine.BackgroundAsync("sleep 1000");
        var ask = new[] { "exec", other, "sh", "-c", Ask(await _machine.InspectAsync(name, "{{.NetworkSettings.IPAddress}}")) };
        Assert.Equal("", (await _machine.OrcAsync(ask)).Output);
        (await _machine.OrcAsync("network", "connect", "lan", other)).Succeeded();
        await Wait.UntilAsync("an answer over the network that it was connected to", async () =>
            (await _machine.OrcAsync(ask)).Output == "hello\n");
        (await _machine.OrcAsync("network", "disconnect", "lan", other)).Succeeded();
        Assert.Equal("", (await _machine.OrcAsync(ask)).Output);
        (await _machine.OrcAsync("network", "disconnect", "lan", name)).Succeeded();
        var refusal = (await _machine.OrcAsync("network", "disconnect", "lan", name)).Refused();
        Assert.Contains("is not on network lan", refusal, StringComparison.Ordinal);
        await _machine.RemoveAsync(name, other);
        await Wait.UntilAsync("the network to be removed", async () =>
            (await _machine.OrcAsync("network", "rm", "lan")).ExitCode == 0);
    }

    // The wget of a static busybox cannot resolve names, but its nslookup can.
    private static string Ask(string address) => $@"printf 'GET / HTTP/1.0\r\n\r\n' | nc -w 2 {address} 80 | tail -n 1";

    private Task<TimeSpan> AnswersAsync(string where, string address) =>
        Wait.UntilAsync($"an answer at {address} from {where}", async () =>
        (await _machine.ScriptAsync(where, "curl", "-s", "--max-time", "1", $"http://{address}/")).Output == "hello\n");
}
