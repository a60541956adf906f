using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>
/// Checks regularly which resources the replicas of services with x-orc-autoscale use, and scales these services.
/// </summary>
internal sealed class AutoscalingLoop(ReplicatedStore store, LeaderProposals proposals, ReplicaUses uses, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);

    // The autoscaler's last decisions for each service. A new leader begins without them, so it waits again before it
    // removes replicas.
    private readonly Dictionary<string, ScalingMemory> _memory = new(StringComparer.Ordinal);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var state = store.State;
            var services = state.Services.Values.Where(s => s is { Removing: false, Spec.Autoscale: not null }).ToList();
            uses.IsWanted = services.Count > 0;
            foreach (var gone in _memory.Keys.Except(services.Select(s => s.Id), StringComparer.Ordinal).ToList())
                _memory.Remove(gone);
            foreach (var service in services)
                await ScaleIfNeededAsync(state, service, cancellation);
            uses.ForgetOld();
            await Tick.NextAsync(s_period, time, cancellation);
        }
    }

    private async Task ScaleIfNeededAsync(ClusterState state, Service service, CancellationToken cancellation)
    {
        var load = uses.LoadOf(state, service);
        var (replicas, memory) = Autoscaler.Decide(service, load, _memory.GetValueOrDefault(service.Id), time.GetUtcNow().ToUnixTimeMilliseconds());
        _memory[service.Id] = memory;
        if (replicas == service.Spec.Replicas || ScaleObstacles.Find(state, service, replicas) is not null)
            return;
        logger.LogInformation(
            "the number of replicas of service {Service} changes from {Before} to {After}, because they use {Cpu:F0} % "
            + "of their CPU and {Memory:F0} % of their memory",
            service.Id, service.Spec.Replicas, replicas, load.Cpu, load.Memory);
        var scale = new Operation { ScaleService = new() { ServiceId = service.Id, Replicas = replicas } };
        // `LeaderProposals` logs a refused proposal, and the next check decides again from the new state.
        await proposals.ProposeAsync([scale], cancellation);
    }
}
