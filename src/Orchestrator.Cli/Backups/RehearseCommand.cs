using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Planning;

namespace Orchestrator.Cli.Backups;

/// <summary>Implements <c>orc cluster backup rehearse</c>, which does now what a schedule does weekly.</summary>
internal static class RehearseCommand
{
    public static Command Create(Shell shell)
    {
        var stack = new Argument<string>("STACK") { Description = "name of the stack" };
        var command = new Command("rehearse", "Prove that a stack starts from its newest backups, in a closed copy")
        {
            stack,
        };
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new RehearseBackupsRequest { Stack = parse.GetRequiredValue(stack) };
            var answer = await session.Api.RehearseBackupsAsync(request, cancellationToken: stop);
            session.Warn(answer.Warnings);
            if (answer.Proof is { Error: "", Skipped: "" } proof)
                return session.Say(answer, $"stack {proof.Stack} has started from its backups of "
                    + $"{RestorePlanText.TimeOf(proof.BackupMs)} in {Amount.Time(proof.DurationMs)}");
            if (session.Json)
                session.Out.Write(JsonOutput.Text(JsonOutput.Of(answer)));
            var problem = answer.Proof.Error.Length > 0 ? $"has failed the rehearsal: {answer.Proof.Error}"
                : $"was not rehearsed: {answer.Proof.Skipped}";
            throw new RefusedException(
                string.Join('\n', answer.Log.Prepend($"stack {request.Stack} {problem}").Select(Text.OneLine)));
        });
    }
}
