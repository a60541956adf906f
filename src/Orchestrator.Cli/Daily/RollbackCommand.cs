using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Daily;

/// <summary>Implements <c>orc rollback</c>, which is <c>orc stack rollback</c> or <c>orc rollout undo</c>.</summary>
internal static class RollbackCommand
{
    public static Command Create(Shell shell)
    {
        var name = new Argument<string?>("SERVICE|STACK")
        {
            Description = ServiceNames.Help, Arity = ArgumentArity.ZeroOrOne,
        };
        var to = Flag.Number("--to", "a number from `orc stack history` or `orc rollout history` [the last good one]");
        var (consent, opens) = (new ConsentOptions(), RolloutCommands.OpenRoutes());
        var waiting = new WaitOptions(waitsByDefault: true) { ListsAddresses = true };
        var data = new DataRollbackOption(consent);
        var command = new Command("rollback", "Return a stack or a service to its last good version")
        {
            name, to, opens, data.Option,
        };
        consent.AddTo(command);
        waiting.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var named = (await ServiceNames.ReadAsync(session, stop)).Find(parse.GetValue(name) ?? "");
            var (number, service) = (int.CreateSaturating(parse.GetValue(to) ?? 0), named.Services[0].Service);
            var revert = new RevertStackRequest { Stack = named.Stack, Number = number };
            var undo = new SteerRolloutRequest { Service = service.Id, Verb = RolloutVerb.RolloutUndo };
            (undo.ToVersion, undo.OpensRoutes) = (number, revert.OpensRoutes = parse.GetValue(opens));
            if (parse.GetValue(data.Option) && !named.IsStack)
                throw new RefusedException(
                    $"--with-data returns all services and volumes; name the stack as {named.Stack}/", ExitCode.Usage);
            await data.ReadAsync(session, parse, revert, stop);
            var change = named.IsStack ? await StackCommands.RevertAsync(session, parse, consent, revert, stop)
                : new AppliedChange(await RolloutCommands.SteerAsync(session, parse, consent, undo, stop))
                {
                    Judged = [service.Name],
                };
            return await waiting.WaitAsync(session, parse, named.Stack, change, stop);
        });
    }
}
