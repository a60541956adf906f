using System.CommandLine;
using System.CommandLine.Parsing;
using Grpc.Core;
using Orchestrator.Cli.Calls;

namespace Orchestrator.Cli.Options;

/// <summary>Gives <c>--dry-run</c> to the commands that stop, remove, prune or restore.</summary>
internal static class DryRunOption
{
    private const string Name = "--dry-run";

    /// <summary>Sets the code of a command like <see cref="Shell.On"/>.</summary>
    /// <param name="list">Runs in place of <paramref name="run"/> for a dry run.</param>
    public static Command OnDestructive(
        this Shell shell, Command command, Func<DryRun, ParseResult, Task> list,
        Func<Session, ParseResult, CancellationToken, Task<int>> run)
    {
        var dryRun = AddTo(command, "list what would happen, and change nothing");
        return shell.On(command, (session, parse, stop) =>
            parse.GetValue(dryRun) ? ListAsync(new DryRun(session, stop), parse, list) : run(session, parse, stop));
    }

    /// <summary>Adds only the flag, for a command whose dry run has its own output.</summary>
    public static Option<bool> AddTo(Command command, string description)
    {
        var dryRun = Flag.Switch(Name, description);
        command.Add(dryRun);
        command.Validators.Add(result =>
        {
            // An empty variable in a script, as in `--node $NODE --dry-run`, must not make the command real.
            if (result.Children.OfType<OptionResult>().FirstOrDefault(HasFlagAsValue) is { } taker)
                result.AddError($"{taker.Option.Name} needs a value before {Name}.");
        });
        return dryRun;
    }

    /// <summary>Lists the steps for each name, and ends at the first refusal, as the real command does.</summary>
    public static Func<DryRun, ParseResult, Task> ForEach(
        Argument<string[]> names, Func<DryRun, ParseResult, string, Task> list) => async (dryRun, parse) =>
        {
            foreach (var name in parse.GetRequiredValue(names))
                await list(dryRun, parse, name);
        };

    private static bool HasFlagAsValue(OptionResult option) => option.Tokens.Any(token => token.Value == Name);

    private static async Task<int> ListAsync(DryRun dryRun, ParseResult parse, Func<DryRun, ParseResult, Task> list)
    {
        try
        {
            await list(dryRun, parse);
            return dryRun.Show();
        }
        catch (Exception e) when (e is RpcException or RefusedException && dryRun.Result.Steps.Count > 0)
        {
            // The real command would take these steps before it fails.
            dryRun.Show();
            throw;
        }
    }
}
