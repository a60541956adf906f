using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Policies;
using Orchestrator.Control.Routes;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;

namespace Orchestrator.Control.Stacks;

internal sealed class Services(ReplicatedStore store, Proposals proposals, Leader leader)
{
    private const int ReplicasMax = 10_000;

    public ListServicesResponse List(ClusterState state, string stack)
    {
        var services = state.Services.Values.Where(s => stack.Length == 0 || s.Stack == stack)
            .Select(s => ServiceCounts.StatusOf(state, s)).ToList();
        foreach (var status in services.Where(s => s.Service.Spec.Autoscale is not null))
            AddLoad(state, status);
        foreach (var status in services.Where(s => s.Service.Spec.Http.Count > 0))
            status.Troubles.AddRange(leader.Current?.Get<CertificateOrders>().TroublesOf(status.Service) ?? []);
        var refusals = leader.Current?.Sessions.Machines.SumEgressRefusals();
        foreach (var status in services.Where(s => s.Service.Spec.HasEgressList()))
            status.EgressRefusals = refusals?.GetValueOrDefault(status.Service.Id);
        return new ListServicesResponse { Services = { services } };
    }

    public async Task<ScaleServiceResponse> ScaleAsync(
        ScaleServiceRequest request, Caller caller, CancellationToken cancellation)
    {
        if (request.Replicas is < 0 or > ReplicasMax)
            throw Refusals.Invalid($"service {request.Service}: {request.Replicas} replicas; expected 0 to {ReplicasMax}");
        var service = Lookup.Service(await store.ReadAsync(caller, cancellation), request.Service);
        if (request.Replicas > service.Spec.Replicas)
            new Confinement(caller, store.State, null).CheckStart(service.Id);
        var scale = new Operation { ScaleService = new ScaleService { ServiceId = service.Id, Replicas = request.Replicas } };
        var change = new Change { RequestId = request.RequestId, Operations = { scale } };
        var consent = new Consent(request.Accept);
        var passed = await proposals.PassAsync(change, caller.Actor, consent, cancellation);
        return new ScaleServiceResponse { Revision = passed.Revision, Warnings = { passed.Warnings } };
    }

    public async Task<WakeServiceResponse> WakeAsync(
        WakeServiceRequest request, Caller caller, CancellationToken cancellation)
    {
        var service = Lookup.Service(await store.ReadAsync(caller, cancellation), request.Service);
        if (service.Sleep is null)
            throw Refusals.Precondition($"service {service.Id} does not sleep: {WhyNotSleeping(service)}");
        var wake = new Operation { SetSleep = new SetSleep { ServiceId = service.Id, Phase = SleepPhase.Waking } };
        var result = await proposals.ProposeAsync(wake, request.RequestId, caller.Actor, cancellation);
        return result.Refusal is null
            ? new WakeServiceResponse { Revision = result.Revision, Stack = service.Stack, Name = service.Name }
            : throw Refusals.Of(result.Refusal);
    }

    private static string WhyNotSleeping(Service service) => service switch
    {
        { Removing: true } => "it is being removed",
        { Stopped: true } => $"it is stopped; run `orc stack start {service.Stack}`",
        { Spec: { Sleep: not null, Replicas: 0 } } => $"it is scaled to 0; run `orc service scale {service.Id} 1`",
        _ => "it has no x-orc-sleep",
    };

    public async Task<RemoveServiceResponse> RemoveAsync(
        RemoveServiceRequest request, Caller caller, CancellationToken cancellation)
    {
        var state = await store.ReadAsync(caller, cancellation);
        var isUnclaimed = UnclaimedReplicas.Of(state).Any(r => r.ServiceId == request.Service);
        var id = isUnclaimed ? request.Service : Lookup.Service(state, request.Service).Id;
        var remove = new Operation { RemoveService = new RemoveService { ServiceId = id } };
        var result = await proposals.ProposeAsync(remove, request.RequestId, caller.Actor, cancellation);
        return result.Refusal is null ? new RemoveServiceResponse { Revision = result.Revision } : throw Refusals.Of(result.Refusal);
    }

    public async Task<SteerRolloutResponse> SteerAsync(
        SteerRolloutRequest request, Caller caller, CancellationToken cancellation)
    {
        var service = Lookup.Service(await store.ReadAsync(caller, cancellation), request.Service);
        var id = service.Id;
        var steer = new Operation { SteerRollout = new SteerRollout { ServiceId = id, Verb = request.Verb, ToVersion = request.ToVersion } };
        steer.SteerRollout.OpensRoutes = request.OpensRoutes;
        // A script that undoes after each failed apply must not go back twice after an automatic rollback.
        steer.SteerRollout.ConfirmsRollback = request is { Verb: RolloutVerb.RolloutUndo, ToVersion: 0 };
        steer.SteerRollout.SkipsJob = request.Verb == RolloutVerb.RolloutUndo
            && store.State.FormatLevel >= FormatLevel.Eighth && DataGuards.WouldRunJob(store.State, service);
        steer.SteerRollout.ExpectedSpecRevision = request.ExpectedSpecRevision;
        if (request.Verb == RolloutVerb.RolloutUndo)
            CheckUndo(steer, store.State, caller);
        else if (request.Verb is not RolloutVerb.RolloutPause)
            new Confinement(caller, store.State, null).CheckStart(id);
        var how = request.Verb == RolloutVerb.RolloutRestart ? request.Ending : null;
        var ending = Endings.Order(store.State, service.Stack, [service.Name], how);
        var change = new Change { RequestId = request.RequestId, Operations = { steer, ending } };
        var consent = new Consent(request.Accept);
        var passed = await proposals.PassAsync(change, caller.Actor, consent, cancellation);
        return new SteerRolloutResponse
        {
            Revision = passed.Revision, Service = store.State.Services.GetValueOrDefault(id),
            Warnings = { passed.Warnings, steer.SteerRollout.ConfirmsRollback ? DescribeConfirmed(service) : [] },
        };
    }

    private static string[] DescribeConfirmed(Service service) => service.FindRolledBackVersion() is not { } left ? [] :
    [
        $"service {service.Id} stays at version {service.Version}, because the cluster has rolled back version "
            + $"{left.Version} already; --to names an earlier one",
    ];

    // An earlier version may need a permit that the stack no longer has.
    private static void CheckUndo(Operation undo, ClusterState state, Caller caller)
    {
        var after = state.Apply(new() { Operations = { undo } }, state.Revision + 1, state.Term).State;
        if (after.Services.GetValueOrDefault(undo.SteerRollout.ServiceId) is not { } service)
            return;
        var present = state.Services[service.Id];
        new Confinement(caller, state, null).CheckService(PrivateFiles.ForReturn(present, service.Spec), present.Spec);
    }

    private void AddLoad(ClusterState state, ServiceStatus status)
    {
        var load = leader.Current?.Uses.LoadOf(state, status.Service);
        if (load?.Cpu is { } cpu)
            status.CpuPercent = (int)Math.Round(cpu);
        if (load?.Memory is { } memory)
            status.MemoryPercent = (int)Math.Round(memory);
        if (load?.Requests is { } requests && status.Service.Spec.Http.Count > 0)
            status.RequestsPerSecond = requests;
    }
}
