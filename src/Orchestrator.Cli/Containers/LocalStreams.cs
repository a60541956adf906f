using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements logs and exec for containers of this machine. `orc logs` and `orc exec` search a name among this
/// machine's containers first, and then in the cluster. A name with a slash, such as STACK/SERVICE, always means the
/// cluster. `orc container logs` and `orc container exec` always mean this machine.</summary>
internal static class LocalStreams
{
    public static Command Logs(Shell shell)
    {
        var name = ContainerCommands.Name();
        var options = new LogOptionSet();
        var command = new Command("logs", "Show the logs of a container of this machine") { name };
        options.AddTo(command);
        return shell.On(command, (session, parse, cancellation) => LogsAsync(session, options.Local(parse, parse.GetRequiredValue(name)), parse.GetValue(options.Timestamps), cancellation));
    }

    public static Command Exec(Shell shell)
    {
        var options = new ExecOptionSet("CONTAINER COMMAND");
        var command =
            new Command("exec", "Run a command in a running container of this machine, and return its exit code");
        options.AddTo(command);
        return shell.On(command, (session, parse, cancellation) =>
            new ExecStream(session, options.Read(parse), stop => session.Containers.Exec(cancellationToken: stop)).RunAsync(cancellation));
    }

    /// <summary>Finds a container of this machine by its name or id. Returns null if there is none, or if no agent
    /// answers.</summary>
    public static async Task<LocalContainer?> FindAsync(Session session, string name, CancellationToken cancellation)
    {
        if (name.Contains('/', StringComparison.Ordinal) || !session.HasEngine)
            return null;
        try
        {
            return await session.Containers.InspectAsync(new LocalName { Name = name }, cancellationToken: cancellation);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
        catch (RefusedException)
        {
            // No agent listens on the socket, or this user has no permission to open it. This is no error, because the
            // cluster may know the name.
            return null;
        }
    }

    /// <summary>Makes the session's calls about containers go to the cluster, unless this machine has a container with
    /// the name. Without a context they stay here, and fail with this machine's reason.</summary>
    public static async Task ChooseEngineAsync(Session session, string name, CancellationToken cancellation)
    {
        if (session.HasContext && await FindAsync(session, name, cancellation) is null)
            session.UseClusterAsEngine();
    }

    /// <summary>Creates the error for a name that neither this machine nor the cluster knows.</summary>
    public static RefusedException Nowhere(string name, RpcException fromCluster) => new(
        $"this machine has no container \"{name}\" (`orc ps -a`), and the cluster: {fromCluster.Status.Detail}");

    public static async Task<int> LogsAsync(Session session, LocalLogsRequest request, bool timestamps, CancellationToken cancellation)
    {
        var lines = new LogLines(session, timestamps, prefix: false) { AsJson = session.Json };
        using var call = session.Containers.Logs(request, cancellationToken: cancellation);
        await foreach (var message in call.ResponseStream.ReadAllAsync(cancellation))
            await lines.WriteAsync(LogBatch.Split(message), cancellation);
        return ExitCode.Done;
    }
}
