using System.CommandLine;
using System.Globalization;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Stacks;

internal static class StackCommands
{
    public static Command Create(Shell shell) => new("stack", "List, stop, roll back, limit and remove stacks")
    {
        List(shell), Remove(shell), History(shell), Rollback(shell), PolicyCommands.Allow(shell),
        PolicyCommands.Deny(shell), PolicyCommands.Quota(shell), DemandCommand.Create(shell),
        PolicyCommands.List(shell),
        ExportCommand.Create(shell), Rename(shell), StackNameCommands.End(shell),
        StackSwitchCommands.Stop(shell), StackSwitchCommands.Start(shell), PsCommand.CreateFor(shell, "STACK"),
        ServiceCommands.List(shell, "services"),
    };

    public static Argument<string> Name() => new("STACK") { Description = "name of the stack" };

    private static Command History(Shell shell)
    {
        var stack = Name();
        return shell.On(new("history", "List the last applies of a stack") { stack }, async (session, parse, stop) =>
        {
            var request = new ListAppliesRequest { Stack = parse.GetRequiredValue(stack) };
            var history = await session.Api.ListAppliesAsync(request, cancellationToken: stop);
            var table = new Table("APPLY", "TIME", "USER", "CHANGES");
            foreach (var apply in history.Applies)
                table.Add($"{apply.Number}", Times.Of(apply.AtMs), apply.User, string.Join("; ", Describe(apply)));
            var code = session.Show(() => JsonOutput.List(history.Applies, JsonOutput.Of), () => table);
            if (history.LaterChanges.Count > 0)
                session.Warn(
                [
                    $"the stack has changed since its last apply: {string.Join("; ", history.LaterChanges)}; "
                    + "`orc audit` shows who did it",
                ]);
            return code;
        });
    }

    private static IEnumerable<string> Describe(StackApply apply)
    {
        if (apply.Origin is { } origin)
            yield return GitRuns.Describe(origin.Commit);
        foreach (var change in apply.Changes)
            yield return change;
        if (apply.Rollback)
            yield return apply.Failure is { } failure ? $"(rollback, because {failure.Reason})" : "(rollback)";
        if (apply.Saved is not null)
            yield return "(data saved first)";
        if (apply.Failed)
            yield return "(failed)";
    }

    private static Command Rollback(Shell shell)
    {
        var (stack, waiting) = (Name(), new WaitOptions(waitsByDefault: true) { ListsAddresses = true });
        var to = Flag.Number("--to", "a number from `orc stack history` [the last earlier one that was up]");
        var (consent, opens) = (new ConsentOptions(), RolloutCommands.OpenRoutes());
        var data = new DataRollbackOption(consent);
        var command = new Command("rollback", "Return a whole stack to an earlier apply")
        {
            stack, to, opens, data.Option,
        };
        consent.AddTo(command);
        waiting.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var (name, number) = (parse.GetRequiredValue(stack), int.CreateSaturating(parse.GetValue(to) ?? 0));
            var request = new RevertStackRequest { Stack = name, Number = number, OpensRoutes = parse.GetValue(opens) };
            await data.ReadAsync(session, parse, request, stop);
            var change = await RevertAsync(session, parse, consent, request, stop);
            return await waiting.WaitAsync(session, parse, name, change, stop);
        });
    }

    public static async Task<AppliedChange> RevertAsync(
        Session session, ParseResult parse, ConsentOptions consent, RevertStackRequest request, CancellationToken stop)
    {
        request.RequestId = Session.NewRequestId();
        var answer = await consent.CallAsync(
            session, parse, request.Accept,
            () => session.Api.RevertStackAsync(request, cancellationToken: stop).ResponseAsync, stop);
        return ApplyCommand.Print(session, request.Stack, answer);
    }

    private static Command Rename(Shell shell)
    {
        var (stack, to) = (Name(), new Argument<string>("NAME") { Description = "the new name" });
        var command = new Command("rename", "Let the next apply under another name take the place of a stack")
        {
            stack, to,
        };
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new RenameStack { Name = parse.GetRequiredValue(stack), To = parse.GetRequiredValue(to) };
            var done = await session.Api.RenameStackAsync(request, cancellationToken: stop);
            if (done.RenamedTo.Length > 0)
                await StackNameCommands.WarnOfRolesAsync(session, done.Name, done.RenamedTo, stop);
            return session.Say(done, done.RenamedTo.Length == 0 ? $"stack {done.Name} keeps its name"
                : $"stack {done.Name} runs on until the first apply of {done.RenamedTo}, which gets its data");
        });
    }

    private static Command List(Shell shell) =>
        shell.OnList(new Command("ls", "List stacks"), async (session, _, cancellation) =>
    {
        var stacks = (await session.Api.ListStacksAsync(new ListStacksRequest(), cancellationToken: cancellation)).Stacks;
        return session.Show(() => JsonOutput.List(stacks, JsonOutput.Of), () =>
        {
            var table = new Table("NAME", "SERVICES", "NETWORKS", "VOLUMES", "APPLIED");
            foreach (var stack in stacks.OrderBy(s => s.Name, StringComparer.Ordinal))
                table.Add(stack.Name, Count(stack.Spec?.Services), Count(stack.Spec?.Networks), Count(stack.Spec?.Volumes), Ago(stack.UpdatedMs));
            return table;
        });
    });

    private static Command Remove(Shell shell)
    {
        var names = new Argument<string[]>("STACK") { Description = "stacks to remove", Arity = ArgumentArity.OneOrMore };
        var wait = new Option<bool>("--wait")
        {
            Description = "wait until their replicas have ended; a missing stack is no error",
        };
        var command = new Command("rm", "Remove stacks and their previews; only the volumes of previews are deleted")
        {
            names, wait,
        };
        var list = DryRunOption.ForEach(
            names, (dryRun, parse, name) => StackDryRun.AddAsync(dryRun, name, mayBeMissing: parse.GetValue(wait)));
        return shell.OnDestructive(command, list, async (session, parse, cancellation) =>
        {
            foreach (var name in parse.GetRequiredValue(names))
            {
                try
                {
                    var request = new RemoveStackRequest { Name = name, RequestId = Session.NewRequestId() };
                    var before = await StackNameCommands.TryListAsync(session, name, cancellation);
                    await session.Api.RemoveStackAsync(request, cancellationToken: cancellation);
                    session.Out.WriteLine($"stack {name} is being removed");
                    StackNameCommands.ShowRemoval(session, name, before);
                }
                catch (RpcException e) when (e.StatusCode == StatusCode.NotFound && parse.GetValue(wait))
                {
                    // An interrupted wait is repeated, and the replicas may still be ending.
                    session.Warn([e.Status.Detail]);
                }
            }
            foreach (var name in parse.GetValue(wait) ? parse.GetRequiredValue(names) : [])
                await RemovalWait.RunAsync(session, name, cancellation);
            return ExitCode.Done;
        });
    }

    private static string Count<T>(IReadOnlyCollection<T>? items) => (items?.Count ?? 0).ToString(CultureInfo.InvariantCulture);

    private static string Ago(long ms) => Text.Age(ms) is { Length: > 0 } age ? $"{age} ago" : "";
}
