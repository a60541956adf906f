using System.CommandLine;
using System.Globalization;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Images;

/// <summary>Implements `orc registry user`, which manages the users who may log in to the cluster's own image
/// registry.</summary>
internal static class RegistryUserCommands
{
    public static Command Create(Shell shell) =>
        new("user", "Manage the users of the cluster's registry") { Add(shell), List(shell), Remove(shell) };

    private static Command Add(Shell shell)
    {
        var name = new Argument<string>("NAME");
        var push = Flag.Switch("--push", "allow to push and remove images, too");
        var expires = Flag.Milliseconds("--expires", "time until the password expires, such as 90d; default: never");
        var rotate = Flag.Switch(
            "--rotate", "make a new password for a user who exists; the old one works for another hour");
        return shell.On(
            new Command("add", "Add a user, and print the password, which is shown only once")
            {
                name, push, expires, rotate,
            },
            async (session, parse, cancellation) =>
        {
            var request = new AddRegistryUserRequest
            {
                Name = parse.GetRequiredValue(name),
                Right = parse.GetValue(push) ? RegistryRight.Push : RegistryRight.None,
                LivesMs = parse.GetValue(expires) ?? 0,
                Rotate = parse.GetValue(rotate),
            };
            var made = await session.Api.AddRegistryUserAsync(request, cancellationToken: cancellation);
            // Print only the password to standard output, so that a script can pass it to `docker login`. The
            // explanation goes to the error stream.
            session.Out.Write(session.Json ? JsonOutput.Text(Json(made)) : $"{made.Password}\n");
            session.Error.WriteLine(
                $"user {made.User.Name} may {Right(made.User)}; keep the password, because it is not shown again");
            return ExitCode.Done;
        });
    }

    private static Command List(Shell shell) => shell.OnList(
        new Command("ls", "List the users of the cluster's registry"), async (session, _, cancellation) =>
    {
        var request = new ListRegistryUsersRequest();
        var answer = await session.Api.ListRegistryUsersAsync(request, cancellationToken: cancellation);
        return session.Show(() => JsonOutput.List(answer.Users, Json), () =>
        {
            var table = new Table("NAME", "MAY", "PASSWORD", "EXPIRES");
            foreach (var user in answer.Users)
                table.Add(user.Name, Right(user), $"{Text.Age(user.CreatedMs, session.Time)} old", Expiry(user));
            return table;
        });
    });

    private static Command Remove(Shell shell)
    {
        var names = new Argument<string[]>("NAME") { Arity = ArgumentArity.OneOrMore };
        var command = new Command("rm", "Remove users, who are refused at once") { names };
        var list = DryRunOption.ForEach(names, (dryRun, _, name) => dryRun.RemoveAsync(
            "registry user", name, api => api.DeleteRegistryUserAsync, new DeleteRegistryUserRequest { Name = name }));
        return shell.OnDestructive(command, list, async (session, parse, cancellation) =>
        {
            foreach (var name in parse.GetRequiredValue(names))
            {
                var request = new DeleteRegistryUserRequest { Name = name };
                await session.Api.DeleteRegistryUserAsync(request, cancellationToken: cancellation);
                session.Out.WriteLine($"user {name} is removed");
            }
            return ExitCode.Done;
        });
    }

    private static System.Text.Json.Nodes.JsonObject Json(AddRegistryUserResponse made)
    {
        var json = Json(made.User);
        json["password"] = made.Password;
        return json;
    }

    // Remove the fields for password hashes. They are always empty, because the server does not send the hashes.
    private static System.Text.Json.Nodes.JsonObject Json(RegistryUser user)
    {
        var json = JsonOutput.Of(user);
        json.Remove("passwordHash");
        json.Remove("oldPasswordHash");
        return json;
    }

    private static string Right(RegistryUser user) => user.Right == RegistryRight.Push ? "pull and push" : "pull";

    private static string Expiry(RegistryUser user) => user.ExpiresMs == 0 ? "never"
        : DateTimeOffset.FromUnixTimeMilliseconds(user.ExpiresMs)
            .ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
