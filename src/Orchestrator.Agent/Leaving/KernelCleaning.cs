using Orchestrator.Agent.Egress;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Agent.Leaving;

/// <summary>Removes everything that agents have created in the kernel: processes, firewall rules, routes, network
/// devices, mounts and cgroups. All containers must have ended before.</summary>
internal sealed class KernelCleaning(AgentOptions options)
{
    // The process that supervises containers (`orc-runtime keeper`) ends by itself a second after the last container.
    // Its cgroup can be removed only then, so wait for it.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5), s_pause = TimeSpan.FromMilliseconds(50);

    private readonly CgroupLayout _cgroups = CgroupLayout.Read();

    public async Task RunAsync(CancellationToken cancellation)
    {
        // The process that serves HTTP routes does not end with its agent, so it must be killed.
        Group("http").KillAll();
        await RemoveNetworksAsync(cancellation);
        var inside = options.RunDirectory + "/";
        foreach (var mount in Mounts.Read().Where(m => m.Path.StartsWith(inside, StringComparison.Ordinal)).Reverse())
            Mounts.Unmount(mount.Path);
        await RemoveGroupsAsync(cancellation);
    }

    private async Task RemoveNetworksAsync(CancellationToken cancellation)
    {
        using var host = new NetnsThread();
        using var networks = new NodeNetworks(new NetworkOptions(options.DataDirectory, options.RunDirectory), host);
        using var table = new EndpointTable(networks, host);
        await table.RemoveAllAsync();
        await host.RunAsync(EgressTable.RemoveAll);
        await host.RunAsync(() =>
        {
            using var ports = new Ipv6Redirection();
            ports.Ensure("");
        });
        await networks.RemoveAllAsync(cancellation);
    }

    private async Task RemoveGroupsAsync(CancellationToken cancellation)
    {
        var builds = new Cgroup(_cgroups, "/" + EngineOptions.IdleCgroupParentOf(options.CgroupParent));
        var all = new Cgroup(_cgroups, "/" + options.CgroupParent);
        for (var began = Environment.TickCount64; all.Processes().Count + builds.Processes().Count > 0;
            await Task.Delay(s_pause, cancellation))
        {
            builds.KillAll();
            if (Environment.TickCount64 - began > s_patience.TotalMilliseconds)
                all.KillAll();
        }
        builds.Remove();
        var directories = all.Directories.Where(Directory.Exists).ToList();
        foreach (var name in directories.SelectMany(Cgroup.ListChildren).Select(Path.GetFileName).Distinct())
            Group(name!).Remove();
        // Keep cgroups that an administrator created, because they may have limits.
        foreach (var directory in directories.Where(Cgroup.WasMadeOnTheWay))
            Cgroup.TryRemove(directory);
    }

    private Cgroup Group(string name) => new(_cgroups, $"/{options.CgroupParent}/{name}");
}
