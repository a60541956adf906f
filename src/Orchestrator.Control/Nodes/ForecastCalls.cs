using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Planning;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Nodes;

/// <summary>Answers what the loss or the drain of machines would do.</summary>
internal sealed class ForecastCalls(ReplicatedStore store, Proposals proposals, Leader leader)
{
    private const int MaxNames = 1000;
    private const long MaxDeadlineMs = 31_536_000_000;

    public async Task<Forecast> LoseAsync(ForecastLossRequest request, CancellationToken cancellation)
    {
        CheckCount("machines", request.Machines.Count);
        var (state, facts) = await ReadAsync(cancellation);
        var machines = request.Machines.Select(name => Find(state, name)).Aggregate((all, next) => all.With(next));
        return new Forecaster(state, facts).Lose(machines);
    }

    public async Task<Forecast> DrainAsync(ForecastDrainRequest request, CancellationToken cancellation)
    {
        CheckCount("nodes", request.Nodes.Count);
        if (request.DeadlineMs < 0)
            throw Refusals.Invalid($"the deadline is {request.DeadlineMs} ms; it must be 0 or more");
        var (state, facts) = await ReadAsync(cancellation);
        var nodes = request.Nodes.Select(name => Lookup.Node(state, name)).DistinctBy(node => node.Id).ToList();
        long? deadlineMs = request.HasDeadlineMs ? Math.Min(request.DeadlineMs, MaxDeadlineMs) : null;
        var forecast = new Forecaster(state, facts).Drain(nodes, deadlineMs, request.LeavesVolumes);
        if (request.Checks && forecast.Refusals.Count == 0)
            await CheckAsync(nodes, request, forecast, cancellation);
        return forecast;
    }

    private static void CheckCount(string field, int count)
    {
        if (count is 0 or > MaxNames)
            throw Refusals.Invalid($"{field} has {count} names; it must have 1 to {MaxNames}");
    }

    private static MachineSet Find(ClusterState state, string name) =>
        MachineSet.Find(state, name) is { IsEmpty: false } found ? found : throw Refusals.NotFound(
            $"no machine has the name or the label '{ShortText.Line(name, 200)}'; write a hostname, or a label such "
            + "as zone=a (`orc node ls` lists them)");

    private async Task<(ClusterState State, ForecastFacts Facts)> ReadAsync(CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        return (state, work.Get<ForecastLoop>().ReadFacts(state));
    }

    private async Task CheckAsync(
        List<Node> nodes, ForecastDrainRequest request, Forecast forecast, CancellationToken cancellation)
    {
        var consent = new Consent(request.Accept);
        var drains = nodes.Select(node => new UpdateNode
        {
            NodeId = node.Id, Availability = Availability.Drain, MovesVolumes = !request.LeavesVolumes,
        });
        var change = new Change { Operations = { drains.Select(drain => new Operation { UpdateNode = drain }) } };
        var findings = (await proposals.Gate.FindAsync(change, ChangeFacts.None, cancellation))
            .ToLookup(consent.IsLackingFor);
        forecast.Warnings.Add(ChangeGate.WarningsOf(findings[false], consent));
        forecast.Refusals.Add(findings[true].Select(consent.Describe));
    }
}
