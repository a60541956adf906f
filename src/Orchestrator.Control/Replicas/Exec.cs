using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Policies;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Replicas;

/// <summary>Connects a client's terminal with the agent that runs the command of <c>orc exec</c>.</summary>
internal sealed class Exec(ReplicatedStore store, Leader leader)
{
    public async Task RunAsync(IAsyncStreamReader<ExecInput> requests, IServerStreamWriter<ExecOutput> responses,
        ServerCallContext context)
    {
        var (caller, cancellation) = (Caller.Of(context), context.CancellationToken);
        if (!await requests.MoveNext(cancellation) || requests.Current.Start is not { } start)
            throw Refusals.Invalid("the first message of an exec stream must be start");
        if (start.Command.Count == 0 && !start.Attach)
            throw Refusals.Invalid("exec: the command is empty");
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        var asked = await store.ReadAsync(caller, cancellation);
        var meant = Lookup.Replica(asked, Lookup.ChooseSlot(asked, start.Replica));
        using var awake = await work.Sessions.Sleep.KeepAwakeAsync(meant.ServiceId, stop.Token);
        var woken = await store.ReadAsync(caller, cancellation);
        var replica = start.Attach ? CheckAttached(woken, meant, start, caller)
            : RunningReplicas.FindOne(woken, Lookup.ChooseSlot(woken, start.Replica));
        new Confinement(caller, store.State, null).CheckShell(replica);
        using var stream = await OpenAsync(work, replica, start, stop.Token);
        await context.SayBegunAsync();
        try
        {
            await Together.RunAsync(
                stop.Token, ended => OutputAsync(stream, responses, ended),
                ended => InputAsync(requests, stream, ended));
        }
        catch (NodeLostException)
        {
            await responses.WriteAsync(new ExecOutput { Error = LostExec.Message }, stop.Token);
        }
    }

    // A deployer can run any command in a service already, and sees its output with the right to read logs.
    private static Replica CheckAttached(ClusterState state, Replica replica, ExecStart start, Caller caller)
    {
        if (!start.Debugs)
            caller.Need(Right.Logs, replica.Stack);
        return state.Services.GetValueOrDefault(replica.ServiceId)?.Run?.Attached == true && replica.IsPlaced()
            && start.Debugs == DebugSpecs.IsDebugRun(replica.Service)
            ? replica
            : throw Refusals.Precondition($"replica {replica.Id} waits for no client; use `orc exec` or `orc logs`");
    }

    private static async Task<AgentStream> OpenAsync(LeaderWork work, Replica replica, ExecStart start, CancellationToken cancellation)
    {
        try
        {
            return await work.Streams.OpenAsync(replica.NodeId, new OpenStream { ReplicaId = replica.Id, Exec = start }, cancellation);
        }
        catch (AgentUnreachableException e)
        {
            throw Refusals.Precondition(e.Message);
        }
    }

    private static async Task OutputAsync(AgentStream stream, IServerStreamWriter<ExecOutput> responses, CancellationToken cancellation)
    {
        await foreach (var chunk in stream.ReadAsync(cancellation))
        {
            if (chunk.Output is not { } output)
                continue;
            await responses.WriteAsync(output, cancellation);
            if (output.KindCase is ExecOutput.KindOneofCase.ExitCode or ExecOutput.KindOneofCase.Error)
                return;
        }
        await responses.WriteAsync(new ExecOutput { Error = LostExec.Message }, cancellation);
    }

    // Forwards the client's input to the command. When the input ends, this task waits until it is cancelled, because
    // the command may still write output. If this task ended, the task for the output would be cancelled, too.
    private static async Task InputAsync(IAsyncStreamReader<ExecInput> requests, AgentStream stream, CancellationToken cancellation)
    {
        await foreach (var input in requests.ReadAllAsync(cancellation))
            await stream.WriteAsync(new StreamChunk { Input = input }, cancellation);
        await stream.WriteAsync(new StreamChunk { Input = new ExecInput { StdinClosed = true } }, cancellation);
        await Task.Delay(Timeout.Infinite, cancellation);
    }
}
