using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Xunit;
using static Orchestrator.Tests.Engine.Containers.IsolatedLab;

namespace Orchestrator.Tests.DockerApi;

/// <summary>Isolated containers of one machine, with its real networks.</summary>
[AfterGate]
public sealed class IsolatedContainerTests
{
    [Fact]
    public async Task Low_ports_ping_and_sysctls_work_in_each_run()
    {
        await using var lab = await MachineLab.OpenAsync();
        var spec = Shell(Isolation.User, """
            busybox httpd -p 80; busybox ping -c 1 $(hostname); echo >>/etc/hosts; echo >>/runs; cd /proc/sys
            test "$(echo $(cat net/ipv4/tcp_keepalive_time kernel/shmmni fs/mqueue/msg_max))" = '77 78 79'
            exit $((10 + $(wc -l </runs)))
            """);
        spec.Container.Sysctls["net.ipv4.tcp_keepalive_time"] = "77";
        spec.Container.Sysctls["kernel.shmmni"] = "78";
        spec.Container.Sysctls["fs.mqueue.msg_max"] = "79";
        var id = (await lab.UseCases.Lifecycle.CreateAsync("box", spec)).Id;

        Assert.Equal(11, await RunAsync(lab, id));
        Assert.Equal(12, await RunAsync(lab, id));
    }

    [Theory, InlineData(Isolation.User), InlineData(Isolation.Sandbox)]
    public async Task A_container_of_the_same_level_can_share_the_network(Isolation level)
    {
        Require((IsolationLevel)level);
        await using var lab = await MachineLab.OpenAsync();
        await lab.UseCases.Lifecycle.CreateAsync("web", Shell(level, "busybox httpd -f -p 80 -h /etc"));
        await lab.UseCases.Lifecycle.StartAsync("web");
        var client = Shell(level, "until busybox wget -Y off http://127.0.0.1/group; do sleep 0.1; done");
        client.Network = "container:web";

        Assert.Equal(0, await RunAsync(lab, (await lab.UseCases.Lifecycle.CreateAsync("client", client)).Id));
    }

    private static LocalSpec Shell(Isolation level, string script) => new LocalSpec
    {
        Container = new ContainerSpec { Image = "busybox:1", Isolation = level, Command = { "sh", "-ec", script } },
    };

    private static async Task<int> RunAsync(MachineLab lab, string id)
    {
        await lab.UseCases.Lifecycle.StartAsync(id);
        return (await lab.Engine.Find(id)!.EndAsync()).ExitCode;
    }
}
