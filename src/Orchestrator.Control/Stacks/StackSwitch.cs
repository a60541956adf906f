using Orchestrator.Control.Calls;
using Orchestrator.Control.Policies;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Stacks;

/// <summary>Stops and starts stacks, or some of their services.</summary>
internal sealed class StackSwitch(ReplicatedStore store, Proposals proposals)
{
    public Task<SwitchStackResponse> StopAsync(SwitchStackRequest request, Caller caller, CancellationToken stop) =>
        SwitchAsync(request, isStopped: true, caller, stop);

    public async Task<SwitchStackResponse> StartAsync(SwitchStackRequest request, Caller caller, CancellationToken stop)
    {
        var state = await store.ReadAsync(caller, stop);
        var confinement = new Confinement(caller, store.State, null);
        foreach (var service in state.Services.Values.Where(each => each.Stack == request.Name && each.Stopped))
            if (request.Services.Count == 0 || request.Services.Contains(service.Name))
                confinement.CheckStart(service.Id);
        return await SwitchAsync(request, isStopped: false, caller, stop);
    }

    private async Task<SwitchStackResponse> SwitchAsync(
        SwitchStackRequest request, bool isStopped, Caller caller, CancellationToken stop)
    {
        if (request.Services.Count > SpecRules.ServicesMax)
            throw Refusals.Invalid($"stack {request.Name}: name at most {SpecRules.ServicesMax} services");
        var turn = new Operation
        {
            SwitchStack = new SwitchStack
            {
                Name = request.Name, Stopped = isStopped, Services = { request.Services }, Down = request.Down,
            },
        };
        var ending = Endings.Order(store.State, request.Name, request.Services, isStopped ? request.Ending : null);
        var change = new Change { RequestId = request.RequestId, Operations = { turn, ending } };
        var result = await proposals.ProposeAsync(change, caller.Actor, stop);
        return result.Refusal is null ? new SwitchStackResponse { Revision = result.Revision }
            : throw Refusals.Of(result.Refusal);
    }
}
