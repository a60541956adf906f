using Microsoft.Extensions.Logging;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Replicas;

/// <summary>Freezes replicas that the servers may have replaced while this machine was paused, for example as a virtual
/// machine. The replicas continue when a server has confirmed them. Those that were replaced are killed
/// first.</summary>
internal sealed class DoubtfulReplicas(
    ReplicaTable replicas, MachinePauses pauses, ContainerEngine engine, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(50);

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // If replicas are frozen when the agent starts, an earlier agent froze them after a pause of this machine, and
        // then ended. Nothing else freezes replicas for long.
        if (Frozen() is { Count: > 0 } left)
        {
            pauses.GoOn();
            await FreezeAsync(left);
        }
        while (true)
        {
            await pauses.AwaitAsync(cancellationToken);
            logger.LogWarning(
                "this machine was paused for a while, so its replicas may have been replaced meanwhile; those that "
                + "must not run twice are frozen until a server confirms them");
            while (pauses.Last is { } pause)
            {
                await FreezeAsync(Running(pause.IsInDoubt).Where(c => !engine.StandsStill(c)));
                await Task.Delay(s_look, time, cancellationToken);
            }
            foreach (var container in Frozen())
                engine.Thaw(container);
            logger.LogInformation("a server has answered: the frozen replicas that were not replaced continue to run");
        }
    }

    private async Task FreezeAsync(IEnumerable<Container> containers)
    {
        try
        {
            await Task.WhenAll(containers.Select(engine.FreezeAsync));
        }
        catch (ContainerException e)
        {
            logger.LogError(
                "a replica that may have been replaced by another one could not be frozen, so both may run now: "
                + "{Message}",
                e.Message);
        }
    }

    private List<Container> Frozen() => [.. Running(s => s.IsFenced()).Where(engine.StandsStill)];

    private IEnumerable<Container> Running(Func<ServiceSpec, bool> isMeant) =>
        replicas.All.Where(r => isMeant(r.Assignment.Spec)).Select(r => engine.Find(r.Id)).OfType<Container>()
            .Where(c => c.State == ContainerState.Running);
}
