using System.CommandLine;
using System.CommandLine.Parsing;
using Orchestrator.Cli.Calls;

namespace Orchestrator.Cli.Composing;

/// <summary>The flags of Docker Compose that have no effect on a cluster, and those that it must refuse.</summary>
internal static class IdleFlags
{
    private static readonly Dictionary<string, string> Notes = new Dictionary<string, string>
    {
        ["--timeout"] = "each service has its stop_grace_period",
        ["--rmi"] = "`orc system prune --cluster` removes unused images",
        ["--parallel"] = "the cluster chooses how much it does at once",
        ["--name"] = "the cluster names each run",
        ["--use-aliases"] = "a run gets no traffic",
    };

    /// <param name="flags">Such as "--no-color", or "--timeout -t=" for a flag with an alias and a value.</param>
    public static void AddTo(Command command, params string[] flags)
    {
        foreach (var flag in flags)
            command.Add(Create(flag));
    }

    /// <summary>Adds flags that end the command before it changes anything.</summary>
    public static void Refuse(Command command, string reason, params string[] flags)
    {
        foreach (var option in flags.Select(Create))
        {
            command.Add(option);
            option.Validators.Add(result =>
            {
                if (!result.Implicit)
                    result.AddError($"{option.Name}: {reason}.");
            });
        }
    }

    /// <summary>Prints a note for each given flag whose effect a user would miss.</summary>
    public static void Note(Session session, ParseResult parse)
    {
        var before = (parse.CommandResult.Parent as CommandResult)?.Children ?? [];
        foreach (var result in before.Concat(parse.CommandResult.Children).OfType<OptionResult>())
            if (result is { Implicit: false, Option.Hidden: true }
                && Notes.TryGetValue(result.Option.Name, out var why))
                session.Note($"{result.Option.Name} has no effect; {why}");
    }

    private static Option Create(string flag)
    {
        var names = flag.TrimEnd('=').Split(' ');
        return flag.EndsWith('=') ? new Option<string[]>(names[0], names[1..]) { Hidden = true }
            : new Option<bool>(names[0], names[1..]) { Hidden = true };
    }
}
