using System.Runtime.CompilerServices;
using Orchestrator.Engine.Stats;
using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <summary>Measures the resources that containers use.</summary>
internal sealed class ContainerStats(LocalTable table, ContainerNames known, TimeProvider clock)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1), s_firstPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Measures every second until the caller stops. The first answer takes a moment, because CPU usage needs
    /// two measurements.</summary>
    /// <param name="names">The containers. If there are none, all running containers are measured.</param>
    /// <param name="all">If true and there are no names, containers that do not run are included.</param>
    /// <param name="cancellation">Ends the measurements.</param>
    public async IAsyncEnumerable<StatsResponse> MeasureAsync(
        IEnumerable<string> names, bool all, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var named = names.Select(known.Find).ToList();
        var meter = new CpuMeter(clock);
        _ = Measure(named, all, meter);
        await Task.Delay(s_firstPause, clock, cancellation);
        while (true)
        {
            yield return Measure(named, all, meter);
            await Task.Delay(s_pause, clock, cancellation);
            table.Around.Stopping.ThrowIfCancellationRequested();
        }
    }

    /// <param name="container">The result, which already has the name and id.</param>
    /// <param name="usage">The resources that the container uses.</param>
    /// <param name="cpuPercent">The CPU usage, where 100 is one core.</param>
    /// <param name="machineBytes">The memory of the machine, which is the limit for a container without one.</param>
    /// <param name="ownNetwork">False if the container uses the machine's network. The traffic is then the machine's
    /// and is not shown.</param>
    internal static void Add(
        LocalStats container, ContainerUsage usage, double cpuPercent, long machineBytes, bool ownNetwork)
    {
        container.Running = true;
        (container.CpuNs, container.CpuPercent, container.Pids) = (usage.CpuNs, cpuPercent, usage.Pids);
        container.MemoryBytes = usage.MemoryBytes;
        container.MemoryLimitBytes = usage.MemoryLimitBytes > 0 ? usage.MemoryLimitBytes : machineBytes;
        (container.ReadBytes, container.WrittenBytes) = (usage.ReadBytes, usage.WrittenBytes);
        if (ownNetwork)
            (container.NetworkReceivedBytes, container.NetworkSentBytes) = (usage.ReceivedBytes, usage.SentBytes);
    }

    /// <summary>Reads the counters once, so the result has no percentage.</summary>
    public LocalStats Read(string name) => Measure(known.Find(name), new CpuMeter(clock));

    public UsageDetails ReadDetails(string name)
    {
        var named = known.Find(name);
        if (named.FindRunning() is not { Record.Process: { } process } container)
            return UsageDetails.None;
        var details = table.Around.Engine.CgroupOf(container).Details(process.Pid);
        return named.HasOwnNetwork ? details : details with { Interfaces = UsageDetails.None.Interfaces };
    }

    private StatsResponse Measure(List<NamedContainer> named, bool all, CpuMeter meter)
    {
        var chosen = named.Count > 0 ? named : table.All.Where(r => all || r.IsRunning).Select(NamedContainer.Of);
        return new StatsResponse { Containers = { chosen.Select(r => Measure(r, meter)) } };
    }

    private LocalStats Measure(NamedContainer named, CpuMeter meter)
    {
        var stats = new LocalStats { Id = named.Id, Name = named.Name };
        if (named.FindRunning() is not { Record.Process: { } process } container)
            return stats;
        var usage = table.Around.Engine.CgroupOf(container).Usage(process.Pid);
        Add(stats, usage, meter.Percent(named.Id, usage.CpuNs), MachineMemory.ReadBytes(), named.HasOwnNetwork);
        return stats;
    }
}
