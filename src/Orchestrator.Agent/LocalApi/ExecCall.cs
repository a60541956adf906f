using Grpc.Core;
using Orchestrator.Agent.Replicas;
using Orchestrator.Execution;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.Agent.LocalApi;

/// <summary>Handles one Exec call: it passes bytes between a client and a command in a container.</summary>
internal sealed class ExecCall(
    ContainerCommands commands, IAsyncStreamReader<ExecInput> requests, IServerStreamWriter<ExecOutput> responses)
{
    public async Task RunAsync(CancellationToken stop)
    {
        if (!await requests.MoveNext(stop) || requests.Current.Start is not { } start)
            throw LocalRefusal.Invalid("the first message of an exec call must name the command");
        if (start.Detach)
        {
            commands.StartDetached(start.Replica, ExecRelay.OptionsOf(start));
            await responses.WriteAsync(new ExecOutput { ExitCode = 0 }, stop);
            return;
        }
        await using var session = commands.Start(start.Replica, ExecRelay.OptionsOf(start));
        using var relay = new ExecRelay(session, o => responses.WriteAsync(o, stop), stop);
        relay.Begin(start);
        PassInputAsync(relay, stop).Detach();
        await relay.RunAsync();
    }

    private async Task PassInputAsync(ExecRelay relay, CancellationToken stop)
    {
        try
        {
            while (await requests.MoveNext(stop))
                await relay.TakeAsync(requests.Current);
        }
        catch (Exception e) when (
            e is OperationCanceledException or IOException or RpcException or InvalidOperationException)
        {
            // The client has disconnected, so end the command that it started in the container.
            relay.Abandon();
        }
    }
}
