using System.CommandLine;
using Orchestrator.Cli.Options;

namespace Orchestrator.Cli.Composing;

/// <summary>The flag <c>--remove-orphans</c>, and the variable that sets it for all commands.</summary>
internal sealed class OrphanOption
{
    private const string Variable = "COMPOSE_REMOVE_ORPHANS";

    public Option<bool> Switch { get; } =
        Flag.Switch("--remove-orphans", $"remove the services that the files lack [{Variable}]");

    /// <param name="variables">Those of the environment and of the project's env files.</param>
    public bool IsSet(ParseResult parse, IReadOnlyDictionary<string, string>? variables) =>
        parse.GetResult(Switch) is { Implicit: false } ? parse.GetValue(Switch)
            : variables?.GetValueOrDefault(Variable)?.ToLowerInvariant() is "1" or "true" or "y";

    /// <summary>Returns the services that the command removes.</summary>
    public List<Model.Service> Find(ParseResult parse, DeployedProject project) =>
        IsSet(parse, project.Files?.Variables) ? project.Orphans : [];
}
