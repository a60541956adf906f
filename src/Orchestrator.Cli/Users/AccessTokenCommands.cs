using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Users;

/// <summary>Implements <c>orc token</c>.</summary>
internal static class AccessTokenCommands
{
    public static Command Create(Shell shell) => new("token", "Manage tokens for programs, and sessions of people")
    {
        List(shell), Make(shell), Rotate(shell), Adopt(shell), Remove(shell),
    };

    private static Command List(Shell shell) =>
        shell.OnList(new("ls", "List tokens and sessions"), async (session, _, stop) =>
    {
        var logins = (await session.Accounts.ListLoginsAsync(new(), cancellationToken: stop)).Logins;
        var table = new Table("ID", "NAME", "ROLES", "EXPIRES", "MADE BY", "FROM", "LAST USE");
        foreach (var login in logins)
            table.Add(
                login.Id, AccountRecords.NameOf(login), GrantText.Format(login.Grants),
                login.ExpiresMs < session.Time.GetUtcNow().ToUnixTimeMilliseconds() ? "expired"
                    : login.HasOldAuthority ? "ended" : login.Rests() ? "rests" : Times.Of(login.ExpiresMs),
                login.CreatedBy, login.Address, login.UsedMs > 0 ? Times.Of(login.UsedMs) : "");
        session.Warn(logins.Select(login => login.OrphanWarning).Where(warning => warning.Length > 0));
        return session.Show(() => JsonOutput.List(logins, JsonOutput.Of), () => table);
    });

    private static Command Make(Shell shell)
    {
        var (name, roles) =
            (new Argument<string>("NAME") { Description = "its name in audit records" }, new RoleOption());
        var ttl = Flag.Milliseconds("--ttl", "time until the token expires, up to 366d; default: 30d");
        var command = new Command("create", "Make a token, and print it. It is shown only once") { name, roles, ttl };
        var consent = new ConsentOptions();
        consent.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            if (parse.GetValue(ttl) == 0)
                throw new RefusedException("--ttl: got 0, but each token expires; expected up to 366d", ExitCode.Usage);
            var request = new CreateTokenRequest
            {
                Name = parse.GetRequiredValue(name), Grants = { roles.Read(parse) }, LivesMs = parse.GetValue(ttl) ?? 0,
            };
            return Print(session, await consent.CallAsync(
                session, parse, request.Accept,
                () => session.Accounts.CreateTokenAsync(request, cancellationToken: stop).ResponseAsync, stop));
        });
    }

    private static Command Rotate(Shell shell)
    {
        var name = Name();
        return shell.On(
            new("rotate", "Replace a token, and print the new one. The old one is refused at once") { name },
            async (session, parse, stop) => Print(session, await session.Accounts.RotateTokenAsync(
                new() { Name = parse.GetRequiredValue(name) }, cancellationToken: stop)));
    }

    private static Command Adopt(Shell shell)
    {
        var names = new Argument<string[]>("ID|NAME")
        {
            Arity = ArgumentArity.ZeroOrMore, Description = "what works again; without any, the command only lists",
        };
        var all = Flag.Switch("--all", "adopt all that the list has");
        var command = new Command("adopt", "Let tokens, contexts and users that rest work again") { names, all };
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new AdoptAccessRequest { Names = { parse.GetValue(names) ?? [] }, All = parse.GetValue(all) };
            if (request is { All: true, Names.Count: > 0 })
                throw new RefusedException("--all cannot be used with names", ExitCode.Usage);
            if (request is { All: false, Names.Count: 0 })
                return ShowResting(session, await session.Accounts.ListRestingAsync(new(), cancellationToken: stop));
            var adopted = await session.Accounts.AdoptAccessAsync(request, cancellationToken: stop);
            var lines = adopted.Resting.Select(each => Text.OneLine($"{each.Name} works again"));
            return session.Say(adopted, string.Join('\n', lines.DefaultIfEmpty("nothing rests")));
        });
    }

    private static int ShowResting(Session session, RestingList list)
    {
        var table = new Table("ID", "NAME", "ROLES", "MADE BY", "RESTS BECAUSE");
        foreach (var each in list.Resting)
            table.Add(each.Id, each.Name, GrantText.Format(each.Grants), each.MadeBy, each.Reason);
        if (list.Resting.Count > 0)
            session.Error.WriteLine("nothing was changed; name what shall work again, or add --all");
        return session.Show(() => JsonOutput.Of(list), () => table);
    }

    private static Command Remove(Shell shell)
    {
        var name = Name();
        var command = new Command("rm", "Revoke a token or a session, and end its open calls") { name };
        async Task DryRunAsync(DryRun dryRun, ParseResult parse)
        {
            await dryRun.AskAsync(api => api.RevokeLoginAsync, new LoginName { Name = parse.GetRequiredValue(name) });
            dryRun.Result.Add("revoke", "login", parse.GetRequiredValue(name));
        }
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, stop) =>
        {
            var login = new LoginName { Name = parse.GetRequiredValue(name) };
            session.Warn((await session.Accounts.RevokeLoginAsync(login, cancellationToken: stop)).Warnings);
            return session.Say(login, $"{login.Name} is revoked");
        });
    }

    private static int Print(Session session, IssuedLogin issued)
    {
        session.Error.WriteLine(
            $"token {issued.Login.Id} expires on {Times.Of(issued.Login.ExpiresMs)}; a job needs it in "
            + $"{AccessToken.Variable}, and {AccessToken.ServersVariable}={string.Join(',', issued.Servers)}");
        session.Warn(issued.Warnings);
        return session.Say(issued, issued.Token);
    }

    private static Argument<string> Name() => new("ID|NAME") { Description = "from `orc token ls`" };
}
