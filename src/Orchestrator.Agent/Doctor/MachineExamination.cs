using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Engine.Networks;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;

namespace Orchestrator.Agent.Doctor;

/// <summary>
/// Gathers the facts for <see cref="Model.Doctor.MachineChecks"/>. It tries out features of the kernel and undoes
/// each trial, so the machine stays as it was.
/// </summary>
/// <param name="dataDirectory">The data directory of the agent that runs here or will run here.</param>
/// <param name="isInUse">True if an agent has created networks here.</param>
public sealed class MachineExamination(string dataDirectory, bool isInUse)
{
    private const string ResolvConf = "/etc/resolv.conf";
    private static readonly string[] s_controllers = ["cpu", "memory", "pids"];
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    // This DNS query asks for the name servers of the root zone. Every working name server answers it, at least by a
    // refusal.
    private static readonly byte[] s_question = [0x6f, 0x72, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0, 1];

    /// <summary>The ports of HTTP routes that clients should reach.</summary>
    public IReadOnlyList<int> RoutePorts { get; init; } = [];

    /// <summary>The networks of containers, if they are known.</summary>
    public IReadOnlyList<string> Subnets { get; init; } = [];

    public async Task<MachineFacts> GatherAsync(CancellationToken cancellationToken)
    {
        var names = Task.WhenAll(NameServers().Select(s => AskAsync(s, cancellationToken)));
        var facts = await Task.Run(() => WithFirewall(Gather()), cancellationToken);
        facts.NameServers.AddRange(await names);
        facts.Disks.AddRange(await new DiskLook().VolumesAsync(dataDirectory));
        return facts;
    }

    private MachineFacts Gather() => new()
    {
        Privileged = Environment.IsPrivilegedProcess,
        Parts = { Environment.IsPrivilegedProcess ? Parts() : [] },
        Disks = { Disks() },
        DataInMemory = PathKinds.IsInMemory(Mounts.Containing(FileSystem.RealPath(Existing(dataDirectory))))
            ? dataDirectory : "",
        OpenFilesMax = FileDescriptors.ReadLimit(),
        InUse = isInUse,
        Forwards = Sysctl.Read("net/ipv4/ip_forward") == "1",
        ForwardingOffIn = BootSettings.ForwardingOffIn("/"),
        Interfaces = { Interfaces() },
        NeedsReboot = DueReboot.IsAnnounced,
    };

    private IEnumerable<KernelPart> Parts() =>
    [
        Try("vxlan", NetworkTrial.Devices), Try("nftables", () => NetworkTrial.Rules(Rules())), Try("overlay", TryOverlay), Try("cgroups", TryCgroups),
        Try("seccomp", () => Need(
            File.Exists("/proc/sys/kernel/seccomp/actions_avail"),
            "the kernel does not support seccomp, which protects the machine against system calls of containers")),
    ];

    private static KernelPart Try(string name, Action action)
    {
        try
        {
            action();
            return new KernelPart { Name = name };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new KernelPart { Name = name, Error = e.Message.Split('\n')[0] };
        }
    }

    private static void Need(bool holds, string error)
    {
        if (!holds)
            throw new IOException(error);
    }

    // Returns nftables rules to test the kernel. The rules of one published port use all kernel features that load
    // balancing needs.
    private static string Rules()
    {
        var port = new HostPort(Protocol.Tcp, 80, null, IPAddress.Parse("10.160.16.2"), 80);
        var rules = new Ruleset();
        rules.Put("trial", Balancing.OfContainer(new PublishedContainer([port], new Dictionary<string, IPAddress>()), null));
        return rules.ToWhole(isPortable: true);
    }

    private void TryOverlay()
    {
        var directory = Path.Combine(Existing(dataDirectory), $".trial-{Guid.NewGuid():N}");
        string Make(string part) => Directory.CreateDirectory(Path.Combine(directory, part)).FullName;
        var (lower, upper, work, merged) = (Make("lower"), Make("upper"), Make("work"), Make("merged"));
        try
        {
            Mounts.Mount("overlay", merged, "overlay", MountFlags.None, $"lowerdir={lower},upperdir={upper},workdir={work}");
            Mounts.Unmount(merged);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static void TryCgroups()
    {
        var layout = CgroupLayout.Read();
        var missing = s_controllers.Where(c => layout.Find(c) is null).ToList();
        Need(missing.Count == 0,
            "limits of containers have no effect, because the kernel has no cgroup controller for "
            + $"{string.Join(", ", missing)}");
    }

    private IEnumerable<DiskFacts> Disks() => new[] { Existing(dataDirectory), "/" }.DistinctBy(p => FileSystem.Status(p)!.Value.Device).Select(path =>
    {
        var space = FileSystem.Space(path);
        return new DiskFacts { Path = path, TotalBytes = (long)space.TotalBytes, FreeBytes = (long)space.AvailableBytes, TotalFiles = (long)space.TotalFiles, FreeFiles = (long)space.FreeFiles };
    });

    private static string Existing(string path) => Directory.Exists(path) ? path : Existing(Path.GetDirectoryName(path)!);

    private static IEnumerable<InterfaceFacts> Interfaces()
    {
        using var route = new RouteSocket();
        var addressed = route.Addresses().Where(a => !IPAddress.IsLoopback(a.Address)).Select(a => a.Link).ToHashSet();
        return [.. route.Links().Where(l => l.Up && addressed.Contains(l.Index) && l.Kind is not ("bridge" or "vxlan") && !l.Name.StartsWith("orc", StringComparison.Ordinal))
            .Select(l => new InterfaceFacts { Name = l.Name, Strict = ReversePath("all") != 2 && ReversePath(l.Name) != 2 && ReversePath("all") + ReversePath(l.Name) > 0 })];
    }

    private static int ReversePath(string name) => int.Parse(Sysctl.Read($"net/ipv4/conf/{name}/rp_filter") ?? "0", CultureInfo.InvariantCulture);

    /// <summary>Returns the interfaces that may lead to clients. They include bridges, but not Docker's.</summary>
    internal static List<string> OuterInterfaces()
    {
        string[] ofContainers = ["orc", "docker", "br-"];
        using var route = new RouteSocket();
        var addressed = route.Addresses().Where(a => !IPAddress.IsLoopback(a.Address)).Select(a => a.Link).ToHashSet();
        var names = route.Links().Where(link => link.Up && addressed.Contains(link.Index)).Select(link => link.Name);
        // Without any such interface, the pattern leaves open which one a rule means.
        return [.. names.Where(name => !ofContainers.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
            .DefaultIfEmpty("*")];
    }

    private MachineFacts WithFirewall(MachineFacts facts)
    {
        if (!facts.Privileged)
            return facts;
        var outer = OuterInterfaces();
        var toRoutes = RoutePorts.Select(port => FirewallPacket.ToPort(outer, port));
        foreach (var drop in MachineFirewall.FindDrops([.. FirewallPacket.OfContainers(outer, Subnets), .. toRoutes]))
            (drop.Port == 0 ? facts.Drops : facts.ClosedRoutes).Add(drop);
        return facts;
    }

    private static IReadOnlyList<IPAddress> NameServers() => [.. Upstreams.Parse(SettingsFiles.Lines(ResolvConf))];

    private static async Task<NameServerFacts> AskAsync(IPAddress server, CancellationToken cancellationToken)
    {
        var facts = new NameServerFacts { Address = server.ToString() };
        using var patience = new TimeLimit(s_patience, cancellationToken);
        using var socket = new Socket(server.AddressFamily, SocketType.Dgram, System.Net.Sockets.ProtocolType.Udp);
        try
        {
            await socket.ConnectAsync(server, 53, patience.Token);
            await socket.SendAsync(s_question, patience.Token);
            await socket.ReceiveAsync(new byte[512], patience.Token);
        }
        catch (SocketException e)
        {
            facts.Error = e.Message;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            facts.Error = $"no answer within {s_patience.TotalSeconds:0} s";
        }
        return facts;
    }
}
