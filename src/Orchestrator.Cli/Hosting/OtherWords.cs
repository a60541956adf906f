using System.CommandLine;

namespace Orchestrator.Cli.Hosting;

/// <summary>Names our command for a word of Docker or another tool, and for a typo.</summary>
internal static class OtherWords
{
    private static readonly (string, string) Deploy = ("to deploy a compose file", "orc apply");
    private static readonly (string, string) Remove = ("to remove a stack, but keep its volumes", "orc stack rm STACK");
    private static readonly (string, string) Stop = ("to stop it until `orc stack start`", "orc stack stop STACK");
    private static readonly (string, string) Look = ("to see what runs", "orc status");

    /// <param name="path">The known words, such as "orc service".</param>
    public static IReadOnlyList<(string Purpose, string Command)> FindChoices(
        Command known, string path, string word) => (known is RootCommand ? "" : known.Name, word) switch
        {
            ("" or "compose" or "stack", "up" or "deploy" or "redeploy" or "apply") => [Deploy],
            ("service", "create" or "update") =>
            [
                ("to change a service, edit its file and run", "orc apply"),
                ("to replace its replicas, which also spreads them anew", "orc restart SERVICE"),
            ],
            ("" or "stack", "get") => [Look, ("to get the file of a stack", "orc stack export STACK")],
            ("" or "compose" or "stack", "down" or "destroy" or "delete" or "remove") => [Remove, Stop],
            ("" or "compose" or "stack", "ls" or "list" or "get" or "info" or "services" or "status") => [Look],
            ("compose" or "stack" or "service", "logs" or "exec" or "restart" or "scale" or "rollback" or "events") =>
                [("to do that", $"orc {word}")],
            ("node", "update") =>
            [
                ("to empty a node", "orc node drain NODE"), ("to use it again", "orc node activate NODE"),
                ("to label it", "orc node label"),
            ],
            ("node", "top") => [("to see the load of the nodes", "orc node stats")],
            ("", "swarm" or "init" or "join") =>
                [("to make a cluster", "orc cluster init USER@HOST"), ("to add a machine", "orc node add USER@HOST")],
            ("", "ssh" or "shell") => [("to open a shell", "orc exec -it SERVICE sh")],
            ("", "undo" or "revert") => [("to go back", "orc rollback")],
            ("", "describe") => [("to see all details", "orc inspect SERVICE")],
            _ => [.. known.Subcommands.Where(command => !command.Hidden && IsTypoOf(word, command.Name)).Take(2)
                .Select(command => ("to use the similar command", $"{path} {command.Name}"))],
        };

    /// <summary>Returns our command for a failed line whose words have another meaning in kubectl.</summary>
    public static (string Purpose, string Command)? FindMeant(string[] words) => words switch
    {
        [.., "top", "node" or "nodes"] => ("to see the load of the nodes", "orc node stats"),
        [.., "top", "pod" or "pods"] => ("to see the load of the replicas", "orc stats"),
        _ => null,
    };

    // A typo is one missing, added or wrong letter, or two adjacent letters in the wrong order.
    private static bool IsTypoOf(string word, string name)
    {
        var same = word.AsSpan().CommonPrefixLength(name);
        var (rest, other) = (word[same..], name[same..]);
        var isExchanged = rest.Length > 1 && $"{rest[1]}{rest[0]}{rest[2..]}" == other;
        return name.Length > 2
            && (isExchanged || Skip(rest) == other || rest == Skip(other) || Skip(rest) == Skip(other));
    }

    private static string Skip(string text) => text.Length > 0 ? text[1..] : text;
}
