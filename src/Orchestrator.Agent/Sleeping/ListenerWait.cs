using System.Globalization;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Replicas;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Sleeping;

/// <summary>Lets a command wait until the program of a woken replica listens.</summary>
internal sealed class ListenerWait(
    DataPlane dataPlane, ReplicaTable replicas, ReplicaSurroundings around, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns at once for a replica with probes, because its service is awake only when they pass.</summary>
    public async Task RunAsync(string replicaId, CancellationToken stop)
    {
        if (replicas.All.FirstOrDefault(each => each.Id == replicaId) is not { Assignment: var replica } runner
            || dataPlane.FindEndpoint(replica.ServiceId)?.Sleep is not { } sleep
            || dataPlane.Networks.Find(replicaId) is not { } attachment
            || around.ProbesOf(replica.Spec.Container) is not null)
            return;
        var known = PortsOf(replica.Spec);
        var startMs = time.NowMs() - Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - runner.Observed.StartedMs);
        while (runner.Observed.State == ReplicaState.Running && ListeningPorts.List(attachment.NetnsPath) is { } open
            && !CommandDelay.IsOver(known, open, time.NowMs() - startMs, sleep.TimeoutMs))
            await Task.Delay(Pause, time, stop);
    }

    private List<int> PortsOf(ServiceSpec spec)
    {
        var exposed = (around.FindImageConfig(spec.Container)?.ExposedPorts ?? [])
            .Select(port => port.Replace("/tcp", "", StringComparison.Ordinal))
            .Select(port => int.TryParse(port, CultureInfo.InvariantCulture, out var number) ? number : 0);
        var named = spec.Ports.Select(port => port.Target).Concat(spec.Http.Select(route => route.ContainerPort()));
        return [.. (named.Any(port => port > 0) ? named : exposed).Where(port => port > 0)];
    }
}
