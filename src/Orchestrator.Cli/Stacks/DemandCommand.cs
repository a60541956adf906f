using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements <c>orc stack demand</c>.</summary>
internal sealed class DemandCommand
{
    private readonly Argument<string?> _stack =
        new Argument<string?>("STACK") { Description = "name of the stack", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<bool> _all = Flag.Switch("--all-stacks", "for all stacks, also later ones; write no STACK");
    private readonly Option<Isolation?> _level =
        Flag.Level("--isolation", "the least level of its services, builds and previews");
    private readonly Option<Isolation?> _previews = Flag.Level("--previews", "the least level of its previews");
    private readonly Option<string[]> _egress = Flag.Many(
        "--egress", "HOST[:PORT]|none|any",
        "all that it may reach outside; '*' is the internet; replaces the list, and any removes it");
    private readonly Option<string?> _exempt = Flag.Parsed<string?>(
        "--exempt", "on|off", "leave it out of the level and the list for all stacks",
        text => text is "on" or "off" ? text : throw new FormatException("expected on or off"));
    private readonly Option<bool> _dryRun = Flag.Switch("--dry-run", "show the plan, and change nothing");
    private readonly ConsentOptions _consent = new ConsentOptions();
    private readonly WaitOptions _waiting = new WaitOptions(waitsByDefault: true);

    public static Command Create(Shell shell)
    {
        var own = new DemandCommand();
        var command = new Command("demand", "Set the isolation policy of a stack, and apply it to its replicas")
        {
            own._stack, own._all, own._level, own._previews, own._egress, own._exempt, own._dryRun,
        };
        own._consent.AddTo(command);
        own._waiting.AddTo(command);
        return shell.On(command, own.RunAsync);
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var demands = ReadDemands(parse);
        var request = new UpdatePolicyRequest { Stack = ReadStack(parse, demands), Demands = demands };
        var isDry = parse.GetValue(_dryRun);
        var status = isDry ? await session.Api.PlanDemandAsync(request, cancellationToken: stop)
            : await _consent.CallAsync(
                session, parse, request.Accept,
                () => session.Api.UpdatePolicyAsync(request, cancellationToken: stop).ResponseAsync, stop);
        session.Warn(status.Warnings);
        PolicyCommands.Show(session, [status]);
        if (!session.Json)
            ShowPlan(session, status);
        if (!session.Json && !isDry && status.Replacing.Count > 0)
            session.Out.WriteLine(Text.OneLine($"replacing the replicas of {string.Join(", ", status.Replacing)}"));
        return isDry ? ExitCode.Done : await WaitAsync(session, parse, status, stop);
    }

    private static void ShowPlan(Session session, PolicyStatus status)
    {
        foreach (var stack in status.Plan.GroupBy(change => change.ServiceId.Split('/')[0]))
            session.Out.Write(PlanCommand.Describe(stack.Key, stack.Select(change => new PlannedAction
            {
                Verb = status.Replacing.Contains(change.ServiceId) ? PlannedVerb.Replace : PlannedVerb.Update,
                Kind = "service", Name = change.ServiceId, Fields = { change.Fields },
            })));
    }

    private async Task<int> WaitAsync(Session session, ParseResult parse, PolicyStatus status, CancellationToken stop)
    {
        var worst = ExitCode.Done;
        foreach (var stack in status.Replacing.Select(id => id.Split('/')).GroupBy(id => id[0], id => id[1]))
        {
            var change = new AppliedChange(status.Revision) { Demanded = [.. stack] };
            var code = await _waiting.WaitAsync(session, parse, stack.Key, change, stop);
            if (code == ExitCode.Interrupted)
                return code;
            worst = worst == ExitCode.Done ? code : worst;
        }
        return worst;
    }

    private string ReadStack(ParseResult parse, DemandsUpdate demands)
    {
        if (!parse.GetValue(_all))
            return parse.GetValue(_stack) ?? throw Usage("name a stack, or add --all-stacks");
        return parse.GetValue(_stack) is null && !demands.HasExempt
            ? StackDemands.AllStacks : throw Usage("--all-stacks takes neither a stack nor --exempt");
    }

    private DemandsUpdate ReadDemands(ParseResult parse)
    {
        var entries = (parse.GetValue(_egress) ?? [])
            .SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries)).Distinct().ToList();
        var demands = new DemandsUpdate { RemovesEgress = entries is ["any"] };
        if (entries is not ([] or ["any"]))
            demands.Egress = new EgressList { Allowed = { entries is ["none"] ? [] : entries.Select(Check) } };
        if (parse.GetValue(_level) is { } level)
            demands.Isolation = level;
        if (parse.GetValue(_previews) is { } previews)
            demands.Previews = previews;
        if (parse.GetValue(_exempt) is { } exempt)
            demands.Exempt = exempt == "on";
        return demands.CalculateSize() > 0 ? demands
            : throw Usage("add --isolation, --previews, --egress or --exempt; `orc stack policies` lists the demands");
    }

    private static string Check(string entry)
    {
        var error = entry is "none" or "any" ? "it must be the only entry" : EgressEntry.Error(entry);
        return error is null ? entry : throw Usage($"--egress {entry}: {error}");
    }

    private static RefusedException Usage(string message) => new RefusedException(message, ExitCode.Usage);
}
