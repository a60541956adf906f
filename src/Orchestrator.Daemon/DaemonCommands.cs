using System.CommandLine;
using System.CommandLine.Parsing;

namespace Orchestrator.Daemon;

/// <summary>The commands of <c>orcd</c>.</summary>
internal static class DaemonCommands
{
    public static RootCommand Create() =>
        new("orcd: the daemon of Orchestrator. A machine runs a server (control plane), an agent (worker), or both.")
        {
            SetupCommands.Init(),
            SetupCommands.Join(),
            SetupCommands.ForSsh(),
            ServerCommand.Create(),
            AgentCommand.Create(),
            DevCommand.Create(),
            LeaveCommand.Create(),
            ContinueAloneCommand.Create(),
            ExamineCommand.Create(),
            HttpCommand.Create(),
            ImagesCommand.Create(),
            WebCommand.Create(),
            WebCommand.Describe(),
            PackCommand.Create(),
            PreemptCommand.Create(),
            RegistryCommand.Create(),
            UpgradeMachineCommand.Create(),
            ReviewReleaseCommand.Create(),
        };

    /// <summary>Returns a flag that the parser has taken for an argument, because its command does not know it. A
    /// word with one dash may be the name of a file or a user.</summary>
    public static string? FindUnknownFlag(ParseResult parsed)
    {
        var names = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(result => result.Tokens).ToList();
        return parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
            .FirstOrDefault(token => token.Value is ['-', '-', _, ..] && names.Contains(token))?.Value.Split('=')[0];
    }
}
