using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Images;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Policies;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Stacks;

/// <summary>
/// Starts, stops and watches runs that a user asks for. A run is one execution of a job, or of any command in a
/// container of its own.
/// </summary>
internal sealed class Runs(ReplicatedStore store, Proposals proposals, ImageResolver images, Leader leader)
{
    /// <summary>Resolves the projects whose services are run.</summary>
    public required StackCalls Stacks { private get; init; }

    public async Task<StartRunResponse> StartAsync(
        StartRunRequest request, Caller caller, CancellationToken cancellation)
    {
        var seen = await store.ReadAsync(caller, cancellation);
        var confinement = new Confinement(caller, store.State, images.Nodes());
        request = confinement.Copy(request, StartRunRequest.Parser);
        if (request.Debug is not null)
            return await StartShellAsync(request, seen, confinement, caller, cancellation);
        if (request.Spec is not null)
            Accept(request.Spec, caller);
        if (request.Spec is { } own && TemplateCheck.Errors([own]).ToList() is { Count: > 0 } unknown)
            throw Refusals.Invalid(string.Join("\n", unknown));
        if (request.Project is not null)
            return await StartOfProjectAsync(request, confinement, caller, cancellation);
        var service = request.Service.Length > 0 ? Lookup.Service(seen, request.Service) : null;
        if (request.Attached)
            caller.Need(Right.Logs, service?.Stack ?? Lookup.RunStack);
        var start = StartOf(request);
        if (request.Spec is null)
        {
            start.ServiceId = service?.Id ?? throw Refusals.Invalid("run: neither a service nor an image is named");
            confinement.CheckStart(start.ServiceId);
        }
        else
            (start.Stack, start.Spec) =
                (service?.Stack ?? Lookup.RunStack, service is null ? request.Spec : Lent(service.Spec, request.Spec));
        return await ProposeAsync(start, service, request.RequestId, confinement, caller, cancellation);
    }

    private async Task<StartRunResponse> StartShellAsync(
        StartRunRequest request, ClusterState seen, Confinement confinement, Caller caller, CancellationToken stop)
    {
        if (store.State.FormatLevel < FormatLevel.Eighth)
            throw Refusals.Precondition(LevelErrors.TooEarly("orc debug"));
        var nowMs = (await leader.CurrentAsync(stop)).Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var (service, replica) = DebugTargets.Find(seen, request.Service, request.Debug.Copies, nowMs);
        if (replica is not null)
            confinement.CheckShell(replica);
        var mayTrace = confinement.Allows(new Need("cap_add", "cap", DebugSpecs.Tracing)) || !confinement.IsOn;
        var start = StartOf(request, DebugSpecs.Mark);
        (start.Stack, start.Attached, start.Remove) = (service.Stack, true, true);
        start.Spec = replica is null ? Lent(service.Spec, DebugSpecs.Own(request.Debug))
            : DebugSpecs.Beside(replica, request.Debug, mayTrace);
        // A shell shows secrets, and more people may read logs than may open one.
        start.Spec.Container.Log = new LogOptions { Discards = true };
        var answer = await ProposeAsync(
            start, replica is null ? service : null, request.RequestId, confinement, caller, stop);
        answer.JoinedReplica = replica is null ? "" : $"{replica.ServiceId}.{replica.Slot}";
        return answer;
    }

    private async Task<StartRunResponse> ProposeAsync(
        StartRun start, Service? service, string requestId, Confinement confinement, Caller caller,
        CancellationToken cancellation)
    {
        IReadOnlyList<string> warnings = [];
        if (start.Spec is not null)
        {
            var whole = new StackSpec { Name = start.Stack, Services = { start.Spec } };
            RenamedMounts.Resolve(store.State, whole);
            confinement.CheckService(start.Spec);
            if (start.Spec.Container.ImageDigest.Length == 0)
                warnings = (await images.ResolveAsync(whole, store.State, cancellation, isRun: true))
                    .Select(note => note.Problem).ToList();
            warnings = [.. warnings, .. RecordedPlatforms.Warnings(store.State, whole).Select(note => note.Describe())];
            confinement.CheckService(start.Spec);
        }
        var change = new Change { RequestId = requestId, Operations = { new Operation { StartRun = start } } };
        if (start.Spec is not null)
            change.Operations.Add(images.RecordMade([start.Spec], store.State));
        if (service is not null && start.Spec is not null
            && SandboxVolumes.FindShared(store.State, service.Stack, start.Spec, [service.Spec]) is { } shared)
            warnings = [.. warnings, shared];
        if (start.Spec is not null && store.State.Accounts.DemandsOn(start.Stack).Raise(start.Spec) is var raised)
            warnings = [.. warnings, .. IsolationConflicts.Warnings(raised)];
        var result = await proposals.ProposeAsync(change, caller.Actor, cancellation);
        var name = start.Spec is null ? service!.Id : $"{start.Stack}/{start.Spec.Name}";
        return result.Refusal is null
            ? new StartRunResponse { Revision = result.Revision, Run = $"{name}@{start.Suffix}", Warnings = { warnings } }
            : throw Refusals.Of(result.Refusal);
    }

    // The suffix of the run's name comes from the id of the request, so a repeated request does not start a second
    // run. It begins with a letter, because scheduled runs have numbers as suffixes.
    private static StartRun StartOf(StartRunRequest request, char mark = 'r') => new StartRun
    {
        Suffix = mark + (request.RequestId.Length >= 6 ? request.RequestId : Guid.NewGuid().ToString("N"))[..6],
        Remove = request.Remove, Attached = request.Attached,
    };

    private async Task<StartRunResponse> StartOfProjectAsync(
        StartRunRequest request, Confinement confinement, Caller caller, CancellationToken cancellation)
    {
        var project = new ProjectRun(request, Stacks, proposals, caller);
        var stack = await project.ResolveAsync(cancellation);
        if (stack.Files.Needed.Count > 0)
        {
            // Nothing has started, so the call needs no audit record.
            caller.Actor.Call = null;
            return new StartRunResponse { Files = stack.Files };
        }
        var start = StartOf(request);
        (start.Stack, start.Spec) = (stack.Spec.Name, Lent(project.ServiceIn(stack), request.Spec));
        start.Project = ProjectRun.NeedsOf(stack);
        RenamedMounts.Resolve(store.State, new StackSpec { Name = start.Stack, Services = { start.Spec } });
        confinement.CheckService(start.Spec);
        var warnings = await project.WeighAsync(stack, cancellation);
        var change = new Change
        {
            RequestId = request.RequestId,
            Operations = { new Operation { StartRun = start }, images.RecordMade([start.Spec], store.State) },
        };
        var result = await proposals.ProposeAsync(change, caller.Actor, cancellation);
        return result.Refusal is { } refusal ? throw Refusals.Of(refusal) : new StartRunResponse
        {
            Revision = result.Revision, Run = $"{start.Stack}/{start.Spec.Name}@{start.Suffix}",
            Warnings = { warnings }, Files = stack.Files,
        };
    }

    // Only servers may fill in files, versions and digests, because nodes trust them.
    private void Accept(ServiceSpec spec, Caller caller)
    {
        if (spec.Container is not { } container)
            throw Refusals.Invalid("run: spec.container is missing");
        if (SentMounts.Of(spec).Any() || container.Secrets.Any(s => !store.State.Secrets.ContainsKey(s.Version)))
            throw Refusals.Invalid("run: it gets secrets and files of a project only from its service");
        SpecPlatforms.Clear(spec);
        if (!caller.Rights.OwnsCluster)
            container.ImageDigest = "";
    }

    public async Task<StopRunResponse> StopAsync(
        StopRunRequest request, Caller caller, CancellationToken cancellation)
    {
        var stop = new Operation { StopRun = new StopRun { RunId = request.Run } };
        var result = await proposals.ProposeAsync(stop, request.RequestId, caller.Actor, cancellation);
        return result.Refusal is null ? new StopRunResponse { Revision = result.Revision } : throw Refusals.Of(result.Refusal);
    }

    public async Task WatchAsync(string run, IServerStreamWriter<WatchRunResponse> responses, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        await store.ReadBarrierAsync(stop.Token);
        WatchRunResponse? sent = null;
        for (var state = store.State; ; state = await store.WaitForRevisionAfterAsync(state.Revision, stop.Token))
        {
            var seen = new WatchRunResponse { Run = state.Services.GetValueOrDefault(run), Replicas = { state.ReplicasOf(run).All } };
            if (!seen.Equals(sent))
                await responses.WriteAsync(sent = seen, stop.Token);
            if (seen.Run is null || seen.Run.IsEndedRun())
                return;
        }
    }

    /// <summary>
    /// Makes the spec for a single run in the environment of a service. It has the service's image, networks and
    /// volumes, but another command and the options that the user gave.
    /// </summary>
    private static ServiceSpec Lent(ServiceSpec from, ServiceSpec own)
    {
        if (own.Egress is not null)
            throw Refusals.Invalid("run: it has the egress list of its service, and cannot have another");
        var spec = from.WithoutDemands().Clone();
        (spec.Replicas, spec.Mode, spec.Restart) = (1, ServiceMode.Replicated, own.Restart);
        spec.DependsOn.Clear();
        spec.Http.Clear();
        spec.Constraints.AddRange(own.Constraints);
        (spec.Job, spec.Autoscale, spec.MinAvailable) = (own.Job, null, 0);
        spec.Sleep = null;
        // The run executes another command than the service, and the service's health checks and hooks are not made for
        // it. So remove them.
        (spec.Container.Healthcheck, spec.Container.Probes) = (null, null);
        spec.Container.PostStart.Clear();
        spec.Container.PreStop.Clear();
        // The user reads the output of the run from its log.
        spec.Container.Log = spec.Container.Log?.Discards == true ? null : spec.Container.Log;
        if (own.Container.EntrypointSet)
            spec.Container.Entrypoint.Clear();
        if (own.Container.CommandSet || own.Container.EntrypointSet)
            spec.Container.Command.Clear();
        if (own.Container.Image.Length > 0)
        {
            spec.Container.ImageDigest = "";
            spec.ImagePlatforms.Clear();
        }
        (spec.Container.Tty, spec.Container.StdinOpen) = (false, false);
        var level = spec.Container.Isolation.AtLeast(own.Container.Isolation);
        SecretEnvironment.Override(spec.Container, own.Container.Environment.Keys);
        spec.Container.MergeFrom(own.Container);
        spec.Container.Isolation = level;
        (spec.Reservations ??= new()).MergeFrom(own.Reservations);
        (spec.Limits ??= new()).MergeFrom(own.Limits);
        return spec;
    }
}
