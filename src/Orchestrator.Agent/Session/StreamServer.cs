using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Agent.Doctor;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Sleeping;
using Orchestrator.Agent.Volumes;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Logs;
using Orchestrator.Execution;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Transport;
using Orchestrator.Upgrading;

namespace Orchestrator.Agent.Session;

/// <summary>Serves the streams that a server requests, for logs, exec, volumes and examinations. Each stream is a
/// separate gRPC call, so a slow reader does not delay the others. They are the only way for these kinds.
/// A new kind of call goes through <see cref="EngineRelay"/>.</summary>
internal sealed class StreamServer(
    Dispatcher.DispatcherClient client, ReplicaTable replicas, ContainerEngine engine, NodeExaminer examiner, DataPlane dataPlane, ILogger logger, CancellationToken stopping)
{
    /// <summary>Answers the calls of <c>orc upgrade</c> for this machine.</summary>
    public required MachineUpgrade Upgrade { get; init; }

    public required EngineRelay Relay { get; init; }

    public required ListenerWait Listeners { get; init; }

    /// <summary>Serves logs and exec, as it does for the other fronts.</summary>
    public required MachineUseCases Machine { get; init; }

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    public void Serve(OpenStream open) => Task.Run(() => ServeAsync(open)).Detach();

    private async Task ServeAsync(OpenStream open)
    {
        try
        {
            using var call = client.Attach(cancellationToken: stopping);
            await call.RequestStream.WriteAsync(new StreamChunk { Open = open.StreamId }, stopping);
            if (open.Logs is not null)
                await ServeLogsAsync(call, open);
            else if (open.Exec is { Attach: true })
                await ServeRunAsync(call, open.ReplicaId, open.Exec);
            else if (open.Exec is not null)
                await ServeExecAsync(call, open.ReplicaId, open.Exec);
            else if (open.Volume is not null)
                await ServeVolumeAsync(call, open.Volume);
            else if (open.Examination is not null)
                await ServeExaminationAsync(call, open.Examination);
            else if (open.Connections is not null)
                await ServeConnectionsAsync(call, open.Connections);
            else if (open.Upgrade is not null)
                await ServeUpgradeAsync(call, open.Upgrade);
            else if (open.HasEngineMethod)
                await Relay.RunAsync(open.EngineMethod, call, stopping);
        }
#pragma warning disable CA1031 // The failure of one stream must not end the agent.
        catch (Exception e)
#pragma warning restore CA1031
        {
            logger.LogDebug("stream {Stream} of replica {Id} ended: {Message}", open.StreamId, open.ReplicaId, e.Message);
        }
    }

    private async Task ServeLogsAsync(AsyncDuplexStreamingCall<StreamChunk, StreamChunk> call, OpenStream open)
    {
        var (replicaId, request) = (open.ReplicaId, open.Logs);
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var reading = ReadAsync(call.ResponseStream, _ => Task.CompletedTask, closed.Cancel);
        var name = replicas.NameOf(replicaId);
        var query = new LogQuery(request.Tail, request.SinceMs * 1_000_000, request.Follow)
        {
            UntilNs = request.UntilMs > 0 ? (request.UntilMs + 1) * 1_000_000 : 0,
        };
        if (await FindContainerAsync(replicaId, request.Follow, closed.Token) is not null)
        {
            var lines = Machine.Logs.ReadReplicaAsync(replicaId, name, query, closed.Token);
            await foreach (var message in LogBatches.Pack(lines, open.LogBatches, closed.Token))
                await call.RequestStream.WriteAsync(new StreamChunk { Log = message }, closed.Token);
        }
        await EndAsync(call, reading);
    }

    /// <summary>Finds the container of a replica. If <paramref name="wait"/> is true, it waits until the container
    /// exists, because the reader wants to follow the log. Returns null if there is no container and will be
    /// none.</summary>
    private async Task<Container?> FindContainerAsync(string replicaId, bool wait, CancellationToken cancellationToken)
    {
        while (wait && FindContainer(replicaId) is null && replicas.IsUnderWay(replicaId))
            await Task.Delay(s_pause, cancellationToken);
        return FindContainer(replicaId);
    }

    private Container? FindContainer(string replicaId) => replicas.Holds(replicaId) ? engine.Find(replicaId) : null;

    /// <summary>Marks the end of the data, and waits until the server closes its side of the stream. If the agent ended
    /// the call earlier, data could be lost.</summary>
    private async Task EndAsync(AsyncDuplexStreamingCall<StreamChunk, StreamChunk> call, Task reading)
    {
        await call.RequestStream.WriteAsync(new StreamChunk { End = true }, stopping);
        await call.RequestStream.CompleteAsync();
        await reading;
    }

    private async Task ReadAsync(IAsyncStreamReader<StreamChunk> reader, Func<StreamChunk, Task> take, Action ended)
    {
        try
        {
            while (await reader.MoveNext(stopping) && reader.Current.KindCase != StreamChunk.KindOneofCase.End)
                await take(reader.Current);
        }
        catch (RpcException)
        {
            // The user has disconnected. Ignore the error here, because the code that writes to this stream gets one,
            // too, and ends the stream.
        }
        ended();
    }

    private async Task ServeVolumeAsync(AsyncDuplexStreamingCall<StreamChunk, StreamChunk> call, VolumeCall request)
    {
        await new VolumeRelay(engine, call.ResponseStream, data => call.RequestStream.WriteAsync(new StreamChunk { Volume = data }, stopping), stopping).RunAsync(request);
        await EndAsync(call, ReadAsync(call.ResponseStream, _ => Task.CompletedTask, () => { }));
    }

    private async Task ServeExaminationAsync(AsyncDuplexStreamingCall<StreamChunk, StreamChunk> call, NodeExamination examination)
    {
        await call.RequestStream.WriteAsync(new StreamChunk { Facts = NodeExaminer.Clock() }, stopping);
        var facts = await examiner.ExamineAsync(examination, dataPlane.NameOf, stopping);
        await call.RequestStream.WriteAsync(new StreamChunk { Facts = facts }, stopping);
        await EndAsync(call, ReadAsync(call.ResponseStream, _ => Task.CompletedTask, () => { }));
    }

    private async Task ServeConnectionsAsync(AsyncDuplexStreamingCall<StreamChunk, StreamChunk> call, CountConnections request)
    {
        var counts = await dataPlane.Drainer.CountAsync(request.ReplicaIds);
        await call.RequestStream.WriteAsync(new StreamChunk { Connections = counts }, stopping);
        await EndAsync(call, ReadAsync(call.ResponseStream, _ => Task.CompletedTask, () => { }));
    }

    private async Task ServeUpgradeAsync(AsyncDuplexStreamingCall<StreamChunk, StreamChunk> call, UpgradeCall request)
    {
        var answer = await Upgrade.AnswerAsync(request, stopping);
        await call.RequestStream.WriteAsync(new StreamChunk { Upgrade = answer }, stopping);
        await EndAsync(call, ReadAsync(call.ResponseStream, _ => Task.CompletedTask, () => { }));
    }

    private async Task ServeRunAsync(
        AsyncDuplexStreamingCall<StreamChunk, StreamChunk> call, string replicaId, ExecStart start)
    {
        using var left = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        RunRelay? relay = null;
        Task WriteAsync(ExecOutput piece) =>
            call.RequestStream.WriteAsync(new StreamChunk { Output = piece }, stopping);
        var reading = ReadAsync(
            call.ResponseStream, chunk => relay?.TakeAsync(chunk.Input, left.Token) ?? Task.CompletedTask, left.Cancel);
        try
        {
            var container = await FindContainerAsync(replicaId, wait: true, left.Token);
            var client = replicas.All.FirstOrDefault(runner => runner.Id == replicaId)?.Client;
            if (container is not { State: ContainerState.Created } || client?.TryClaim() != true)
                throw new ContainerException($"replica {replicaId} waits for no client");
            await using var session =
                await engine.AttachAsync(container, start.Interactive, isLossless: true, left.Token);
            relay = new RunRelay(container, session, WriteAsync);
            client.NoteAttached();
            await relay.RunAsync(start, left.Token);
        }
        catch (ContainerException e)
        {
            await WriteAsync(new ExecOutput { Error = e.Message });
        }
        await EndAsync(call, reading);
    }

    private async Task ServeExecAsync(AsyncDuplexStreamingCall<StreamChunk, StreamChunk> call, string replicaId, ExecStart start)
    {
        try
        {
            await Listeners.RunAsync(replicaId, stopping);
            if (FindContainer(replicaId) is null)
                throw new ContainerException($"replica {replicaId} has no container");
            if (start.Detach)
            {
                Machine.Commands.StartDetached(replicaId, ExecRelay.OptionsOf(start));
                await EndExecAsync(call, new ExecOutput { ExitCode = 0 });
                return;
            }
            await using var session = Machine.Commands.StartById(replicaId, ExecRelay.OptionsOf(start));
            using var relay = new ExecRelay(session, o => call.RequestStream.WriteAsync(new StreamChunk { Output = o }, stopping), stopping);
            relay.Begin(start);
            var reading = ReadAsync(call.ResponseStream, c => relay.TakeAsync(c.Input), relay.Abandon);
            await relay.RunAsync();
            await EndAsync(call, reading);
        }
        catch (ContainerException e)
        {
            await EndExecAsync(call, new ExecOutput { Error = e.Message });
        }
    }

    private async Task EndExecAsync(AsyncDuplexStreamingCall<StreamChunk, StreamChunk> call, ExecOutput last)
    {
        await call.RequestStream.WriteAsync(new StreamChunk { Output = last }, stopping);
        await EndAsync(call, ReadAsync(call.ResponseStream, _ => Task.CompletedTask, () => { }));
    }
}
