using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements <c>orc stack stop</c> and <c>orc stack start</c>.</summary>
internal static class StackSwitchCommands
{
    public static Command Stop(Shell shell)
    {
        var (stack, wait) = (StackCommands.Name(), Flag.Switch("--wait", "wait until its replicas have ended"));
        var command = new Command("stop", "End all replicas of a stack, and keep its settings") { stack, wait };
        return shell.On(command, async (session, parse, stop) =>
        {
            var name = parse.GetRequiredValue(stack);
            var answer = await session.Api.StopStackAsync(RequestFor(name), cancellationToken: stop);
            var done = session.Say(answer, $"stack {name} is being stopped; `orc stack start {name}` starts it again");
            if (parse.GetValue(wait))
                await RemovalWait.AwaitEndAsync(session, name, stop);
            return done;
        });
    }

    public static Command Start(Shell shell)
    {
        var (stack, waiting) = (StackCommands.Name(), new WaitOptions(waitsByDefault: true));
        var command = new Command("start", "Start a stopped stack with its earlier numbers of replicas") { stack };
        waiting.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var name = parse.GetRequiredValue(stack);
            var answer = await session.Api.StartStackAsync(RequestFor(name), cancellationToken: stop);
            session.Say(answer, $"stack {name} is being started");
            return await waiting.WaitAsync(session, parse, name, new AppliedChange(answer.Revision), stop);
        });
    }

    private static SwitchStackRequest RequestFor(string name) =>
        new SwitchStackRequest { Name = name, RequestId = Session.NewRequestId() };
}
