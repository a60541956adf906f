using Grpc.Core;
using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Logs;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Transport;

namespace Orchestrator.Agent.LocalApi;

/// <summary>The gRPC service for containers of this machine.</summary>
internal sealed class ContainersEndpoint(MachineUseCases machine, ReplicaList replicas)
    : LocalContainers.LocalContainersBase
{
    public override async Task<CreateLocalResponse> Create(CreateLocalRequest request, ServerCallContext context)
    {
        var container = await machine.Lifecycle.CreateAsync(request.Name, request.Spec);
        var warnings = IsolationConflicts.Warnings(request.Spec.Container);
        return new CreateLocalResponse { Id = container.Id, Name = container.Name, Warnings = { warnings } };
    }

    public override Task<ListIsolationsResponse> ListIsolations(
        ListIsolationsRequest request, ServerCallContext context) =>
        Task.FromResult(new ListIsolationsResponse { Trials = { machine.Isolations } });

    public override Task<LocalContainer> Start(LocalName request, ServerCallContext context) =>
        machine.Lifecycle.StartAsync(request.Name);

    public override Task<LocalContainer> Stop(StopLocalRequest request, ServerCallContext context) =>
        machine.Lifecycle.StopAsync(request.Name, Grace(request), request.Signal);

    public override Task<LocalContainer> Restart(StopLocalRequest request, ServerCallContext context) =>
        machine.Lifecycle.RestartAsync(request.Name, Grace(request), request.Signal);

    public override async Task<LocalContainer> Kill(KillLocalRequest request, ServerCallContext context)
    {
        if (!machine.Containers.IsReplica(request.Name))
            return await machine.Lifecycle.KillAsync(request.Name, request.Signal);
        machine.Containers.SignalReplica(request.Name, request.Signal);
        return new LocalContainer { Id = request.Name };
    }

    public override Task<LocalContainer> Pause(LocalName request, ServerCallContext context) =>
        machine.Lifecycle.PauseAsync(request.Name);

    public override Task<LocalContainer> Unpause(LocalName request, ServerCallContext context) =>
        machine.Lifecycle.UnpauseAsync(request.Name);

    public override Task<LocalContainer> Rename(RenameLocalRequest request, ServerCallContext context) =>
        machine.Lifecycle.RenameAsync(request.Name, request.To);

    public override Task<LocalContainer> Update(UpdateLocalRequest request, ServerCallContext context) =>
        machine.Lifecycle.UpdateAsync(request.Name, request);

    public override Task<LocalContainer> Connect(ConnectLocalRequest request, ServerCallContext context) =>
        machine.Lifecycle.ConnectAsync(request.Name, request.Network);

    public override Task<LocalContainer> Disconnect(ConnectLocalRequest request, ServerCallContext context) =>
        machine.Lifecycle.DisconnectAsync(request.Name, request.Network);

    public override Task<LocalContainer> Remove(RemoveLocalRequest request, ServerCallContext context) =>
        machine.Lifecycle.RemoveAsync(request.Name, request.Force, request.Volumes);

    public override Task<LocalContainer> Inspect(LocalName request, ServerCallContext context) =>
        Task.FromResult(machine.Lifecycle.Inspect(request.Name));

    public override Task<WaitLocalResponse> Wait(WaitLocalRequest request, ServerCallContext context) =>
        machine.Lifecycle.WaitAsync(request.Name, request.Condition, context.CancellationToken);

    public override Task<ListLocalResponse> List(ListLocalRequest request, ServerCallContext context)
    {
        var answer = new ListLocalResponse { Containers = { machine.List.Get(request.All, request.Filters) } };
        if (request.Replicas)
        {
            answer.Hostname = replicas.Hostname;
            answer.Replicas.AddRange(replicas.Get(request.All));
        }
        return Task.FromResult(answer);
    }

    public override async Task<PruneLocalResponse> Prune(PruneLocalRequest request, ServerCallContext context)
    {
        var pruned = await machine.List.PruneAsync(request.Filters);
        return new PruneLocalResponse { Ids = { pruned.Names }, Bytes = pruned.Bytes };
    }

    public override Task<TopResponse> Top(LocalName request, ServerCallContext context) =>
        Task.FromResult(machine.Processes.Get(request.Name));

    public override async Task Stats(
        StatsRequest request, IServerStreamWriter<StatsResponse> responses, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        await foreach (var stats in machine.Stats.MeasureAsync(request.Names, request.All, stop))
        {
            await responses.WriteAsync(stats, stop);
            if (!request.Stream)
                return;
        }
    }

    public override async Task<ChangesResponse> Changes(LocalName request, ServerCallContext context)
    {
        var changes = await machine.Copies.GetChangesAsync(request.Name);
        var shown = changes.Select(c => new FileChange { Kind = (FileChangeKind)c.Kind, Path = c.Path });
        return new ChangesResponse { Changes = { shown } };
    }

    public override async Task CopyOut(
        CopyOutRequest request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        await using var output = CopyChunks.Write(responses, stop);
        await machine.Copies.CopyOutAsync(request.Name, request.Path, request.FollowLink, output, stop);
    }

    public override async Task<CopyInResponse> CopyIn(
        IAsyncStreamReader<CopyChunk> requests, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        if (!await requests.MoveNext(stop) || requests.Current.Start is not { } start)
            throw LocalRefusal.Invalid("the first message of a copy must name the destination");
        await using var input = CopyChunks.Read(requests, stop);
        await machine.Copies.CopyInAsync(start.Name, start.Path, input, start.Archive, stop);
        return new CopyInResponse { Path = start.Path };
    }

    public override async Task ForwardPort(
        IAsyncStreamReader<PortData> requests, IServerStreamWriter<PortData> responses, ServerCallContext context)
    {
        using var stop = StopOf(context);
        if (!await requests.MoveNext(stop.Token))
            throw LocalRefusal.Invalid("the first message of a forwarded connection must name the container");
        using var socket = await machine.Ports.ConnectAsync(requests.Current.Name, requests.Current.Port, stop.Token);
        await responses.WriteAsync(new(), stop.Token);
        var sending = PortStreams.ToSocketAsync(requests, socket, stop.Token);
        await PortStreams.FromSocketAsync(socket, responses, stop.Token);
        await stop.CancelAsync();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public override async Task Logs(
        LocalLogsRequest request, IServerStreamWriter<LogLine> responses, ServerCallContext context)
    {
        using var stop = StopOf(context);
        var query = new LogQuery(request.Tail, request.SinceNs, request.Follow) { UntilNs = request.UntilNs };
        var lines = machine.Logs.ReadAsync(request.Name, query, stop.Token);
        await foreach (var message in LogBatches.Pack(lines, request.Batches, stop.Token))
            await responses.WriteAsync(message, stop.Token);
    }

    public override async Task Events(
        EventsRequest request, IServerStreamWriter<LocalEvent> responses, ServerCallContext context)
    {
        using var events = machine.Events.Listen(request.SinceNs, request.Filters);
        using var stop = StopOf(context);
        // Send the headers at once. They tell the caller that it will miss no event from here on.
        await context.WriteResponseHeadersAsync([]);
        await foreach (var told in events.ReadAsync(request.UntilNs, stop.Token))
            await responses.WriteAsync(told, stop.Token);
    }

    public override async Task Exec(
        IAsyncStreamReader<ExecInput> requests, IServerStreamWriter<ExecOutput> responses, ServerCallContext context)
    {
        using var stop = StopOf(context);
        await new ExecCall(machine.Commands, requests, responses).RunAsync(stop.Token);
    }

    public override async Task Attach(
        IAsyncStreamReader<AttachInput> requests, IServerStreamWriter<ExecOutput> responses, ServerCallContext context)
    {
        using var stop = StopOf(context);
        await new AttachCall(machine.Attachments, requests, responses).RunAsync(stop.Token);
    }

    private CancellationTokenSource StopOf(ServerCallContext context) =>
        CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, machine.Stopping);

    private static TimeSpan? Grace(StopLocalRequest request) =>
        request.HasTimeoutMs ? TimeSpan.FromMilliseconds(request.TimeoutMs) : null;
}
