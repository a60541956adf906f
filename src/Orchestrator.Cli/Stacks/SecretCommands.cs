using System.CommandLine;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements `orc secret` and `orc config`. They manage secrets and configs that belong to no stack, and that
/// compose files can use with `external: true`. The two commands are the same, except that the content of a secret is
/// never shown.</summary>
internal static class SecretCommands
{
    public static Command Create(Shell shell, SecretKind kind)
    {
        var word = kind.ToString().ToLowerInvariant();
        var description = $"List, make and remove {word}s of the cluster; those of a stack are in its compose file";
        var command = new Command(word, description)
        {
            List(shell, kind, word), Make(shell, kind, word), Inspect(shell, kind), Remove(shell, kind, word),
        };
        if (kind == SecretKind.Secret)
            command.Add(RotateSecretCommand.Create(shell));
        return command;
    }

    private static Command List(Shell shell, SecretKind kind, string word)
    {
        var command = new Command("ls", $"List {word}s, those of stacks too");
        command.Aliases.Add("list");
        return shell.OnList(command, async (session, _, cancellation) =>
        {
            var secrets = (await session.Api.ListSecretsAsync(new ListSecretsRequest { Kind = kind }, cancellationToken: cancellation)).Secrets;
            return session.Show(() => JsonOutput.List(secrets, JsonOutput.Of), () => Table(secrets));
        });
    }

    private static Command Make(Shell shell, SecretKind kind, string word)
    {
        var name = new Argument<string>("NAME");
        var file = new Argument<string>("FILE")
        {
            Description = "file with the content; - reads standard input",
            DefaultValueFactory = _ => "-",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var labels = Flag.Many("--label", "NAME[=VALUE]", "label", "-l");
        var driver =
            Flag.Text("--template-driver", "golang", "expand placeholders such as {{.Node.Hostname}} for each replica");
        var replace = Flag.Switch(
            "--replace", "replace an existing one; services use the new content after their stack is applied again");
        driver.AcceptOnlyFromAmong("golang");
        return shell.On(new Command("create", $"Make a {word} from a file") { name, file, labels, driver, replace }, async (session, parse, cancellation) =>
        {
            var request = new CreateSecretRequest
            {
                Kind = kind, Name = parse.GetRequiredValue(name), Replace = parse.GetValue(replace), Template = parse.GetValue(driver) is not null,
                Content = await ReadAsync(session, parse.GetValue(file) ?? "-", cancellation),
            };
            foreach (var label in (parse.GetValue(labels) ?? []).Select(l => l.Split('=', 2)))
                request.Labels[label[0]] = label.ElementAtOrDefault(1) ?? "";
            var answer = await session.Api.CreateSecretAsync(request, cancellationToken: cancellation);
            var made = answer.Secret;
            session.Warn(answer.Warnings);
            session.Out.WriteLine($"{word} {made.Name} is at version {Text.ShortId(made.Version)}");
            return ExitCode.Done;
        });
    }

    private static Command Inspect(Shell shell, SecretKind kind)
    {
        var names = Names();
        names.Description = "NAME, or STACK/NAME for one of a stack";
        var what = kind == SecretKind.Config ? "Show configs and their content as JSON"
            : "Show secrets without their content as JSON";
        return shell.On(new Command("inspect", what) { names }, async (session, parse, cancellation) =>
        {
            var found = new JsonArray();
            foreach (var name in parse.GetRequiredValue(names))
                foreach (var secret in (await session.Api.ListSecretsAsync(new ListSecretsRequest { Kind = kind, Name = name }, cancellationToken: cancellation)).Secrets)
                    found.Add((JsonNode)Json(secret));
            session.Out.Write(JsonOutput.Text(found));
            return ExitCode.Done;
        });
    }

    /// <summary>Returns the object as the server describes it. If the content of a config is readable text, it is also
    /// added in this form.</summary>
    private static JsonObject Json(SecretStatus secret)
    {
        var json = JsonOutput.Of(secret);
        if (secret.Secret.Kind == SecretKind.Config && ConfigText.Of(secret.Content.Span) is { } text)
            json["text"] = text;
        return json;
    }

    private static Command Remove(Shell shell, SecretKind kind, string word)
    {
        var names = Names();
        names.Description = kind == SecretKind.Secret ? "NAME, or STACK/NAME for a generated one" : null;
        var command = new Command("rm", $"Remove {word}s that no service uses") { names };
        var list = DryRunOption.ForEach(names, (dryRun, _, name) => dryRun.RemoveAsync(
            word, name, api => api.RemoveSecretAsync, new RemoveSecretRequest { Kind = kind, Name = name }));
        return shell.OnDestructive(command, list, async (session, parse, cancellation) =>
        {
            foreach (var name in parse.GetRequiredValue(names))
            {
                await session.Api.RemoveSecretAsync(new RemoveSecretRequest { Kind = kind, Name = name }, cancellationToken: cancellation);
                session.Out.WriteLine($"{word} {name} is removed");
            }
            return ExitCode.Done;
        });
    }

    private static async Task<ByteString> ReadAsync(Session session, string file, CancellationToken cancellation)
    {
        if (file == "-")
            return await ByteString.FromStreamAsync(session.Streams.In, cancellation);
        await using var stream = File.OpenRead(file);
        return await ByteString.FromStreamAsync(stream, cancellation);
    }

    private static Argument<string[]> Names() => new("NAME") { Arity = ArgumentArity.OneOrMore };

    private static Table Table(IEnumerable<SecretStatus> secrets)
    {
        var table = new Table("NAME", "STACK", "VERSION", "CREATED", "USED BY", "LABELS");
        foreach (var (secret, users) in secrets.Select(s => (s.Secret, s.UsedBy)))
            table.Add(
                secret.Name, secret.Stack, Text.ShortId(secret.Version), Text.Age(secret.CreatedMs) + " ago", string.Join(", ", users),
                string.Join(", ", secret.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => l.Value.Length == 0 ? l.Key : $"{l.Key}={l.Value}")));
        return table;
    }
}
