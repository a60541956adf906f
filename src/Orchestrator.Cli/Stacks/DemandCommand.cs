using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Model.Isolating;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements <c>orc stack demand</c>.</summary>
internal sealed class DemandCommand
{
    private readonly Argument<string?> _stack =
        new Argument<string?>("STACK") { Description = "name of the stack", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<bool> _all = Flag.Switch("--all-stacks", "set --previews for all stacks; write no STACK");
    private readonly Option<Isolation?> _level =
        Flag.Level("--isolation", "the least level of its services, builds and previews");
    private readonly Option<Isolation?> _previews = Flag.Level("--previews", "the least level of its previews");
    private readonly Option<string[]> _egress = Flag.Many(
        "--egress", "HOST[:PORT]|none|any", "all that it may reach outside; replaces the list, and any removes it");

    public static Command Create(Shell shell)
    {
        var own = new DemandCommand();
        var command = new Command("demand", "Demand isolation of a stack, and replace the replicas that lack it")
        {
            own._stack, own._all, own._level, own._previews, own._egress,
        };
        return shell.On(command, own.RunAsync);
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var demands = ReadDemands(parse);
        var request = new UpdatePolicyRequest { Stack = ReadStack(parse, demands), Demands = demands };
        await IsolationSupport.CheckServersAsync(session, "orc stack demand", stop);
        var status = await session.Api.UpdatePolicyAsync(request, cancellationToken: stop);
        session.Warn(status.Warnings);
        PolicyCommands.Show(session, [status]);
        if (!session.Json && status.Replacing.Count > 0)
            session.Out.WriteLine(Text.OneLine($"replacing the replicas of {string.Join(", ", status.Replacing)}"));
        return ExitCode.Done;
    }

    private string ReadStack(ParseResult parse, DemandsUpdate demands)
    {
        if (!parse.GetValue(_all))
            return parse.GetValue(_stack) ?? throw Usage("name a stack, or add --all-stacks");
        return parse.GetValue(_stack) is null && demands is { HasIsolation: false, Egress: null, RemovesEgress: false }
            ? StackDemands.AllStacks : throw Usage("--all-stacks takes only --previews, and no stack");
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
        return demands.CalculateSize() > 0 ? demands
            : throw Usage("add --isolation, --previews or --egress; `orc stack policies` lists the demands");
    }

    private static string Check(string entry)
    {
        var error = entry is "none" or "any" ? "it must be the only entry" : EgressEntry.Error(entry);
        return error is null ? entry : throw Usage($"--egress {entry}: {error}");
    }

    private static RefusedException Usage(string message) => new RefusedException(message, ExitCode.Usage);
}
