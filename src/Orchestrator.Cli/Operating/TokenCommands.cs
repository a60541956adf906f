using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Operating;

/// <summary>
/// Implements `orc cluster token`, which manages join tokens. A machine needs such a token to join the cluster.
/// </summary>
internal static class TokenCommands
{
    private const string Agent = "agent", Server = "server";
    private const long DayMs = 86_400_000;

    public static Command Create(Shell shell) =>
        new("token", "Manage the tokens with which servers and agents join")
        {
            List(shell), Make(shell), Rotate(shell), Remove(shell),
        };

    private static Command List(Shell shell) => shell.OnList(
        new Command("ls", "List the join tokens that are valid now, without their secrets"),
        async (session, _, cancellation) =>
    {
        var answer = await session.Access.ListAccessAsync(new(), cancellationToken: cancellation);
        return session.Show(() => JsonOutput.List(answer.Tokens, Json), () =>
        {
            var table = new Table("ID", "FOR", "CREATED", "EXPIRES", "NOTE");
            foreach (var token in answer.Tokens)
                table.Add(
                    token.Id, Name(token.Joins), $"{Text.Age(token.CreatedMs, session.Time)} ago",
                    Times.End(token.ExpiresMs), token.Note);
            return table;
        });
    });

    private static Command Make(Shell shell)
    {
        var joins = Joins("for agents or for servers", ArgumentArity.ZeroOrOne);
        var ttl = Flag.Milliseconds("--ttl", "time until the token expires, such as 1h; 0s means never; default: 24h");
        var note = Flag.Text("--note", "TEXT", "a reminder for `orc cluster token ls`");
        return shell.On(
            new Command("create", "Make another join token, and print it. It is shown only once") { joins, ttl, note },
            async (session, parse, cancellation) =>
        {
            var request = new CreateJoinTokenRequest
            {
                Joins = Kind(parse.GetValue(joins)),
                LivesMs = parse.GetValue(ttl) ?? DayMs,
                Note = parse.GetValue(note) ?? "",
            };
            var made = await session.Access.CreateJoinTokenAsync(request, cancellationToken: cancellation);
            var json = Json(made.Record);
            json["token"] = made.Token;
            session.Out.Write(session.Json ? JsonOutput.Text(json) : $"{made.Token}\n");
            Explain(session, request.Joins, made.Servers, $"expires: {Times.End(made.Record.ExpiresMs)}");
            return ExitCode.Done;
        });
    }

    private static Command Rotate(Shell shell)
    {
        var joins = Joins("the token to replace; default: both", ArgumentArity.ZeroOrOne);
        return shell.On(
            new Command("rotate", "Replace the permanent join tokens. The old ones are refused at once") { joins },
            async (session, parse, cancellation) =>
        {
            string[] names = parse.GetValue(joins) is { Length: > 0 } only ? [only] : [Agent, Server];
            var tokens = new System.Text.Json.Nodes.JsonObject();
            foreach (var name in names)
            {
                var request = new RotateJoinTokenRequest { Joins = Kind(name) };
                var made = await session.Access.RotateJoinTokenAsync(request, cancellationToken: cancellation);
                tokens[$"{name}Token"] = made.Token;
                if (!session.Json)
                    session.Out.WriteLine(made.Token);
                Explain(session, request.Joins, made.Servers, "the old token is refused");
            }
            if (session.Json)
                session.Out.Write(JsonOutput.Text(tokens));
            return ExitCode.Done;
        });
    }

    private static Command Remove(Shell shell)
    {
        var ids = new Argument<string[]>("ID")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "id of a token, or 'agent' or 'server' for a permanent one",
        };
        var command = new Command("rm", "Remove join tokens, which are refused at once. Machines that have joined stay")
        {
            ids,
        };
        var list = DryRunOption.ForEach(ids, (dryRun, _, name) => dryRun.RemoveAsync(
            "join token", name, api => api.RemoveJoinTokenAsync, new RemoveJoinTokenRequest { Id = name }));
        return shell.OnDestructive(command, list, async (session, parse, cancellation) =>
        {
            foreach (var id in parse.GetRequiredValue(ids))
            {
                var request = new RemoveJoinTokenRequest { Id = id };
                await session.Access.RemoveJoinTokenAsync(request, cancellationToken: cancellation);
                session.Out.WriteLine($"join token {id} is removed");
            }
            return ExitCode.Done;
        });
    }

    private static Argument<string?> Joins(string description, ArgumentArity arity)
    {
        var argument = new Argument<string?>("agent|server") { Arity = arity, Description = description };
        argument.AcceptOnlyFromAmong(Agent, Server);
        return argument;
    }

    // Writes the explanation to the standard error. The standard output contains only the token, so that scripts can
    // write it to a file.
    private static void Explain(Session session, CredentialKind joins, IEnumerable<string> servers, string state) =>
        session.Error.WriteLine(
            $"{state}; to join: orcd {Name(joins)} --join {string.Join(',', servers)} --token-file FILE");

    private static CredentialKind Kind(string? name) =>
        name == Server ? CredentialKind.CredentialServer : CredentialKind.CredentialAgent;

    private static string Name(CredentialKind joins) => joins == CredentialKind.CredentialServer ? Server : Agent;

    private static System.Text.Json.Nodes.JsonObject Json(IssuedToken token)
    {
        var json = JsonOutput.Of(token);
        json.Remove("hash");
        json["joins"] = Name(token.Joins);
        return json;
    }
}
