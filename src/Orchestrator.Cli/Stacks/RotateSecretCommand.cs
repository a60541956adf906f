using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

internal static class RotateSecretCommand
{
    public static Command Create(Shell shell)
    {
        var secret = new Argument<string>("STACK/NAME") { Description = "a secret with x-orc-generate" };
        var (consent, waiting) = (new ConsentOptions(), new WaitOptions(waitsByDefault: true));
        var command = new Command("rotate", "Give a generated secret a new value, and update its services") { secret };
        consent.AddTo(command);
        waiting.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var written = parse.GetRequiredValue(secret);
            if (written.Split('/') is not [[_, ..] stack, [_, ..] name])
                throw new RefusedException($"secret {written}: expected STACK/NAME, as `orc secret ls` shows them");
            var request = new RotateSecretRequest
            {
                Stack = stack, Name = name, RequestId = Session.NewRequestId(),
            };
            var answer = await consent.CallAsync(
                session, parse, request.Accept,
                () => session.Api.RotateSecretAsync(request, cancellationToken: stop).ResponseAsync, stop);
            return await waiting.WaitAsync(session, parse, stack, ApplyCommand.Print(session, stack, answer), stop);
        });
    }
}
