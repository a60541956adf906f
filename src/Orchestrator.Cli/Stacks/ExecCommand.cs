using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Terminal;

namespace Orchestrator.Cli.Stacks;

internal static class ExecCommand
{
    public static Command Create(Shell shell)
    {
        var options = new ExecOptionSet("CONTAINER|REPLICA COMMAND");
        var command = new Command("exec", "Run a command in a service or a container, and return its exit code");
        options.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var start = options.Read(parse);
            start.Interactive |= session.Streams.IsFed && !start.Detach && !options.ChoosesStreams(parse);
            if (await LocalStreams.FindAsync(session, start.Replica, cancellation) is { } container)
            {
                start.Replica = container.Id;
                return await new ExecStream(session, start, stop => session.Containers.Exec(cancellationToken: stop)).RunAsync(cancellation);
            }
            try
            {
                if (!start.Detach && !options.ChoosesStreams(parse) && session.Streams.IsPersonal)
                    start.Interactive = start.Tty = true;
                start.Replica = await ServiceNames.CompleteAsync(session, start.Replica, cancellation);
                return await new ExecStream(session, start, stop => session.Api.Exec(cancellationToken: stop)).RunAsync(cancellation);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.NotFound && session.HasEngine)
            {
                throw LocalStreams.Nowhere(start.Replica, e);
            }
        });
    }
}
