using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Xunit;

namespace Orchestrator.Tests.Model.Doctor;

public sealed class MachineCheckTests
{
    private readonly MachineFacts _facts = new()
    {
        Privileged = true,
        Parts = { new KernelPart { Name = "vxlan" } },
        Disks = { new DiskFacts { Path = "/", TotalBytes = 100L << 30, FreeBytes = 50L << 30, TotalFiles = 1000, FreeFiles = 900 } },
        OpenFilesMax = 1 << 20,
        InUse = true,
        Forwards = true,
        Interfaces = { new InterfaceFacts { Name = "eth0", Strict = true } },
        NameServers = { new NameServerFacts { Address = "10.0.0.1", Error = "no answer" }, new NameServerFacts { Address = "10.0.0.2" } },
    };

    [Fact]
    public void A_machine_that_works_has_no_findings() => Assert.Empty(MachineChecks.Of("m", _facts));

    [Fact]
    public void Each_thing_that_is_wrong_is_said_with_what_to_do()
    {
        Says(f => f.Privileged = false, "privilege", "root");
        Says(f => f.Parts[0].Error = "add vxlan: not supported", "kernel: vxlan", "modprobe vxlan");
        Says(f => f.Parts.Add(new KernelPart { Name = "cgroups", Error = "memory" }), "kernel: cgroups", "cmdline.txt");
        Says(f => f.Disks[0].FreeBytes = 4L << 30, "disk", "orc image prune");
        Says(f => f.Disks[0].FreeFiles = 10, "disk", "df -i");
        Says(f => f.DataInMemory = "/var/lib/orchestrator", "disk", "mount that disk");
        Says(
            f => f.Disks.Add(new DiskFacts { Path = "/v", Volume = "shop_data", TotalBytes = 1 << 20 }),
            "volume", "file system larger");
        Says(f => f.Disks.Add(new DiskFacts { Path = "/v", Volume = "shop_media", Silent = true }), "volume", "file server");
        Says(f => f.OpenFilesMax = 1024, "open files", "LimitNOFILE");
        Says(f => f.Forwards = false, "forwarding", "ip_forward=1");
        Says(f => f.ForwardingOffIn = "/etc/sysctl.d/x.conf", "forwarding", "remove that line");
        Says(f => f.Interfaces.Add(new InterfaceFacts { Name = "eth1" }), "reverse path", "net.ipv4.conf.eth0.rp_filter=2");
        Says(f => f.NameServers.RemoveAt(1), "names", "/etc/resolv.conf");
        Says(f => f.NameServers.Clear(), "names", "/etc/resolv.conf");
        var old = new NamelessContainer { Name = "shop/web", AsksGateway = true };
        Says(f => f.Nameless.Add(old), "names", "orc rollout restart");
        Says(f => f.Nameless.Add(new NamelessContainer { Name = "box" }), "names", "orc restart");
        Says(f => f.Drops.Add(new FirewallDrop { Table = "ip filter", Chain = "FORWARD" }), "firewall", "iptables -I FORWARD -i 'orc+' -j ACCEPT");
        Says(f => f.Drops.Add(new FirewallDrop { Table = "ip filter", Chain = "FORWARD", Legacy = true, DockerUser = true }), "firewall", "iptables-legacy -I DOCKER-USER");
        Says(f => f.Drops.Add(new FirewallDrop { Table = "inet firewalld", Chain = "filter_FORWARD" }), "firewall", "firewall-cmd");
        Says(f => f.Drops.Add(new FirewallDrop { Table = "inet filter", Chain = "fwd" }), "firewall", "nft insert rule inet filter fwd");
    }

    /// <summary>The machine's own disks need 1 GiB of free space whatever their size, but volumes do not.</summary>
    [Fact]
    public void A_small_volume_may_have_little_room()
    {
        _facts.Disks.Add(new DiskFacts { Path = "/v", Volume = "shop_data", TotalBytes = 10 << 20, FreeBytes = 5 << 20 });
        Assert.Empty(MachineChecks.Of("m", _facts));
    }

    [Fact]
    public void Before_there_is_an_agent_what_it_will_do_itself_is_no_finding()
    {
        _facts.InUse = _facts.Forwards = false;
        _facts.Drops.Add(new FirewallDrop { Table = "ip filter", Chain = "FORWARD", DockerUser = true });
        Assert.Empty(MachineChecks.Of("m", _facts));
    }

    private void Says(Action<MachineFacts> change, string subject, string remedy)
    {
        var facts = _facts.Clone();
        change(facts);
        var finding = Assert.Single(MachineChecks.Of("m", facts));
        Assert.Equal(("m", subject), (finding.Machine, finding.Subject));
        Assert.Contains(remedy, finding.Remedy, StringComparison.Ordinal);
        Assert.NotEmpty(finding.Problem);
    }
}
