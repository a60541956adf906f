using Orchestrator.Engine.Networks;
using Orchestrator.Model.Doctor;

namespace Orchestrator.Agent.Doctor;

/// <summary>Notices when this machine's firewall cuts off its containers. It reads the rules and sends no packets, so
/// a slow machine cannot look like a closed one.</summary>
internal sealed class FirewallWatch(NodeNetworks networks, TimeProvider time)
{
    // A problem becomes an alert after 30 s, so one look at a firewall that is being loaded raises none.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(20);

    public IReadOnlyList<string> Troubles { get; private set; } = [];

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(Pause, time, cancellation);
            Troubles = networks.OutwardAddresses.Count == 0 ? [] : await Task.Factory.StartNew(
                Look, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    private IReadOnlyList<string> Look() =>
        FirewallChecks.Troubles(MachineFirewall.FindDrops(FirewallPacket.OfContainers(
            MachineExamination.OuterInterfaces(), networks.Networks.Select(each => $"{each.Network.Subnet}"))));
}
