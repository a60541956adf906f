using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Contexts;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Logins;

/// <summary>Implements <c>orc context</c>, which chooses among the clusters that this user has saved.</summary>
internal static class SavedContextCommands
{
    public static Command Create(Shell shell) => new("context", "Choose among the clusters that you have saved")
    {
        List(shell), Use(shell), Import(shell), Remove(shell),
    };

    private static Command List(Shell shell) => shell.OnList(new Command("ls", "List your clusters"), (session, _, _) =>
    {
        var names = session.Contexts.Names;
        if (File.Exists(AdminContext.DefaultPath))
            names = names.Prepend(SavedContexts.Default);
        var rows = names.Select(JsonNode (name) => Describe(session, name)).ToArray();
        return Task.FromResult(session.Show(() => new JsonArray(rows), () => Table(rows)));
    });

    private static Command Use(Shell shell)
    {
        var name = Name();
        return shell.On(new Command("use", "Send all further commands to a cluster") { name }, (session, parse, _) =>
        {
            session.Contexts.Use(parse.GetRequiredValue(name));
            session.Out.WriteLine($"orc now uses the context {parse.GetRequiredValue(name)}");
            WarnOfVariable(session);
            return Task.FromResult(ExitCode.Done);
        });
    }

    /// <summary>Warns if the environment has priority over the context that was just chosen.</summary>
    public static void WarnOfVariable(Session session)
    {
        if (Environment.GetEnvironmentVariable(AdminContext.EnvironmentVariable) is { Length: > 0 } named)
            session.Warn([$"${AdminContext.EnvironmentVariable} has priority in this shell, and names {named}"]);
    }

    private static Command Import(Shell shell)
    {
        var name = new Argument<string>("NAME") { Description = "your name for the cluster" };
        var file = new Argument<string>("FILE") { Description = "a file of `orc cluster context create`" };
        var command = new Command("import", "Save a context file under a name") { name, file };
        return shell.On(command, (session, parse, _) =>
        {
            var wanted = SavedContexts.CheckName(parse.GetRequiredValue(name));
            var saved = session.Contexts.Save(wanted, Read(parse.GetRequiredValue(file)));
            session.Out.WriteLine($"the context {saved} is saved; choose it with: orc context use {saved}");
            return Task.FromResult(ExitCode.Done);
        });
    }

    private static Command Remove(Shell shell)
    {
        var name = Name();
        var command = new Command("rm", "Delete a saved context; its certificate stays valid") { name };
        Task DryRunAsync(DryRun dryRun, ParseResult parse)
        {
            dryRun.Session.Contexts.CheckRemoval(parse.GetRequiredValue(name));
            dryRun.Result.AddRemoval("context", parse.GetRequiredValue(name));
            return Task.CompletedTask;
        }
        return shell.OnDestructive(command, DryRunAsync, (session, parse, _) =>
        {
            session.Contexts.Remove(parse.GetRequiredValue(name));
            session.Out.WriteLine($"the context {parse.GetRequiredValue(name)} is deleted");
            return Task.FromResult(ExitCode.Done);
        });
    }

    private static Argument<string> Name() => new("CONTEXT") { Description = "a name from `orc context ls`" };

    private static AdminContext Read(string path)
    {
        var context = AdminContext.Load(path);
        try
        {
            _ = context.Token is null ? context.ToCredentials().Trusted : TrustedAuthorities.Parse(context.Ca);
            return context;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new InvalidDataException($"{path}: the certificate or the key is damaged: {e.Message}", e);
        }
    }

    private static JsonObject Describe(Session session, string name)
    {
        var path = session.Contexts.PathOf(name);
        var row = new JsonObject { ["name"] = name, ["current"] = path == session.ContextPath, ["file"] = path };
        try
        {
            var context = Read(path);
            var credentials = context.Token is null ? context.ToCredentials() : null;
            row["servers"] = new JsonArray([.. context.Servers.Select(server => (JsonNode)server)]);
            row["user"] = credentials?.Id ?? context.User;
            row["expires"] = credentials is null ? "with the session"
                : Times.Of(new DateTimeOffset(credentials.Certificate.NotAfter).ToUnixTimeMilliseconds());
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            session.Warn([e.Message]);
        }
        return row;
    }

    private static Table Table(IEnumerable<JsonNode> rows)
    {
        var table = new Table("NAME", "SERVERS", "USER", "EXPIRES");
        foreach (var row in rows)
            table.Add(
                $"{row["name"]}{((bool)row["current"]! ? " *" : "")}",
                string.Join(',', row["servers"]?.AsArray() ?? []), $"{row["user"]}", $"{row["expires"]}");
        return table;
    }
}
