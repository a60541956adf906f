using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Sources;

namespace Orchestrator.Cli.Sources;

/// <summary>Implements <c>orc git variables</c>. Values come only from files, so they stay out of the history of a
/// shell.</summary>
internal static class SourceVariableCommands
{
    public static Command Create(Shell shell) =>
        new Command("variables", "Keep variables outside the repository") { Set(shell), List(shell), Remove(shell) };

    private static Command Set(Shell shell)
    {
        var (name, stack) = (SourceClient.Name(), Stack());
        var file = new Argument<string>("FILE") { Description = "lines as in .env; - reads standard input" };
        var command = new Command("set", "Add or replace the variables of a file") { name, file, stack };
        return shell.On(command, (session, parse, stop) => SendAsync(session, new SetSourceVariablesRequest
        {
            Name = parse.GetRequiredValue(name), Stack = parse.GetValue(stack) ?? "",
            Values = { Read(session, parse.GetRequiredValue(file)) },
        }, stop));
    }

    private static Command Remove(Shell shell)
    {
        var (name, stack) = (SourceClient.Name(), Stack());
        var names = new Argument<string[]>("NAME") { Description = "variables", Arity = ArgumentArity.OneOrMore };
        var command = new Command("rm", "Remove variables") { name, names, stack };
        SetSourceVariablesRequest RequestOf(ParseResult parse) => new SetSourceVariablesRequest
        {
            Name = parse.GetRequiredValue(name), Stack = parse.GetValue(stack) ?? "",
            Remove = { parse.GetRequiredValue(names) },
        };
        async Task DryRunAsync(DryRun dryRun, ParseResult parse)
        {
            await dryRun.AskAsync(api => api.SetSourceVariablesAsync, RequestOf(parse));
            foreach (var variable in parse.GetRequiredValue(names))
                dryRun.Result.AddRemoval("variable", variable, $"of source {parse.GetRequiredValue(name)}");
        }
        return shell.OnDestructive(
            command, DryRunAsync, (session, parse, stop) => SendAsync(session, RequestOf(parse), stop));
    }

    private static Command List(Shell shell)
    {
        var name = SourceClient.Name();
        return shell.OnList(
            new Command("ls", "List the names of the variables") { name }, async (session, parse, stop) =>
        {
            var source = (await new SourceClient(session, stop).FindAsync(parse.GetRequiredValue(name))).Source;
            var table = new Table("STACK", "NAME");
            foreach (var variable in source.Variables)
                table.Add(variable.Stack.Length > 0 ? variable.Stack : "(all)", variable.Name);
            return session.Show(() => JsonOutput.List(source.Variables, JsonOutput.Of), () => table);
        });
    }

    private static async Task<int> SendAsync(Session session, SetSourceVariablesRequest request, CancellationToken stop)
    {
        var client = new SourceClient(session, stop);
        var status = await client.Api.SetSourceVariablesAsync(request, cancellationToken: stop);
        var source = status.Source;
        if (request.Stack.Length > 0 && source.Head is not null && source.FindStack(request.Stack) is null)
            session.Warn([$"the repository has no stack {request.Stack} now"]);
        var holder = request.Stack.Length > 0 ? $"stack {request.Stack}" : $"source {request.Name}";
        return session.Say(
            status, $"the variables of {holder} are changed; to watch the runs, run: orc git sync {request.Name}");
    }

    // The errors quote neither a missing path nor a line, because both may be a value.
    private static Dictionary<string, string> Read(Session session, string path)
    {
        if (path != "-" && !File.Exists(path))
            throw new RefusedException("FILE names no file; put the variables into one, or use -", ExitCode.Usage);
        var (variables, errors) =
            ComposeLoader.ReadVariables(path, _ => path == "-" ? session.Streams.In : File.OpenRead(path));
        if (errors is [var error, ..])
            throw new RefusedException(
                $"{path}:{error.Line}: expected NAME=VALUE; put a value with $ or # in single quotes", ExitCode.Usage);
        if (variables.Values.Any(value => CipherText.IsIn(value)))
            throw new RefusedException($"{path} has values that SOPS has encrypted; decrypt it first", ExitCode.Usage);
        return variables.Count > 0 ? variables.ToDictionary() : throw new RefusedException(
            $"{path}: expected a text with lines NAME=VALUE, of at most {Amount.Bytes(SourceVariables.MaxBytes)}",
            ExitCode.Usage);
    }

    private static Option<string?> Stack() => Flag.Text("--stack", "NAME", "only for this stack [for all]");
}
