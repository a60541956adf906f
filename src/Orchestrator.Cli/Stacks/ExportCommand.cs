using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

internal static class ExportCommand
{
    public static Command Create(Shell shell)
    {
        var stack = StackCommands.Name();
        var command = new Command("export", "Print the compose file of a stack as it is now") { stack };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var export = await session.Api.ExportStackAsync(
                new ExportStackRequest { Stack = parse.GetRequiredValue(stack) }, cancellationToken: cancellation);
            session.Warn(export.Warnings);
            if (export.ValuesHidden)
                session.Warn(["your role may not see some values, so the file has (hidden) in their places"]);
            await session.Out.WriteAsync(session.Json ? JsonOutput.Text(JsonOutput.Of(export)) : export.Compose);
            return ExitCode.Done;
        });
    }

    /// <summary>Returns the file of a stack, or null if there is no such stack.</summary>
    public static string? Fetch(Session session, string stack)
    {
        try
        {
            return session.Api.ExportStack(new ExportStackRequest { Stack = stack }).Compose;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }
}
