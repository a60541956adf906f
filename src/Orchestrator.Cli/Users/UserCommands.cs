using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Users;

namespace Orchestrator.Cli.Users;

/// <summary>Implements <c>orc user</c>.</summary>
internal static class UserCommands
{
    public static Command Create(Shell shell) => new("user", "Manage people and their roles")
    {
        List(shell), Add(shell), Set(shell), Reset(shell), Remove(shell),
        new Command("group", "Give roles to groups of the OpenID Connect provider")
        {
            SetGroup(shell), RemoveGroup(shell),
        },
    };

    private static Command List(Shell shell) =>
        shell.OnList(new("ls", "List users and groups"), async (session, _, stop) =>
    {
        var all = await session.Accounts.ListUsersAsync(new(), cancellationToken: stop);
        var table = new Table("NAME", "LOGIN", "ROLES");
        foreach (var user in all.Users)
            table.Add(
                user.Name, user.InvitedUntilMs == 0 ? "password" : $"invited until {Times.Of(user.InvitedUntilMs)}",
                GrantText.Format(user.Grants));
        foreach (var group in all.Groups)
            table.Add(group.Name, $"group of {all.Oidc?.Issuer ?? "no provider"}", GrantText.Format(group.Grants));
        return session.Show(() => JsonOutput.Of(all), () => table);
    });

    private static Command Add(Shell shell)
    {
        var (name, roles, consent) = (Name("USER"), new RoleOption(), new ConsentOptions());
        var command = new Command("add", "Add a user, and print an invitation") { name, roles };
        consent.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var user = new InviteUserRequest { Name = parse.GetRequiredValue(name), Grants = { roles.Read(parse) } };
            return PrintInvitation(session, user.Name, await consent.CallAsync(
                session, parse, user.Accept,
                () => session.Accounts.InviteUserAsync(user, cancellationToken: stop).ResponseAsync, stop));
        });
    }

    private static Command Reset(Shell shell)
    {
        var name = Name("USER");
        return shell.On(
            new("reset", "End a user's password, authenticator and sessions, and print a new invitation") { name },
            async (session, parse, stop) =>
            {
                var user = new InviteUserRequest { Name = parse.GetRequiredValue(name), Reset = true };
                var answer = await session.Accounts.InviteUserAsync(user, cancellationToken: stop);
                return PrintInvitation(session, user.Name, answer);
            });
    }

    private static Command Set(Shell shell)
    {
        var (name, roles, consent) = (Name("USER"), new RoleOption(), new ConsentOptions());
        var command = new Command("set", "Replace the roles of a user") { name, roles };
        consent.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var user = new Grantee { Name = parse.GetRequiredValue(name), Grants = { roles.Read(parse) } };
            var answer = await consent.CallAsync(
                session, parse, user.Accept,
                () => session.Accounts.SetUserRolesAsync(user, cancellationToken: stop).ResponseAsync, stop);
            session.Warn(answer.Warnings);
            return session.Say(user, $"user {user.Name} has the roles {GrantText.Format(user.Grants)}");
        });
    }

    private static Command Remove(Shell shell)
    {
        var name = Name("USER");
        var command = new Command("rm", "Remove a user, and end all sessions") { name };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => dryRun.RemoveAsync(
            "user", parse.GetRequiredValue(name), api => api.RemoveUserAsync,
            new UserName { Name = parse.GetRequiredValue(name) });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, stop) =>
        {
            var user = new UserName { Name = parse.GetRequiredValue(name) };
            var answer = await session.Accounts.RemoveUserAsync(user, cancellationToken: stop);
            session.Warn(answer.Warnings);
            return session.Say(answer, $"user {user.Name} is removed");
        });
    }

    private static Command SetGroup(Shell shell)
    {
        var (name, roles, consent) = (Name("GROUP"), new RoleOption(), new ConsentOptions());
        var command = new Command("set", "Replace the roles of a group") { name, roles };
        consent.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var group = new Grantee { Name = parse.GetRequiredValue(name), Grants = { roles.Read(parse) } };
            return PrintGroup(session, group, await consent.CallAsync(
                session, parse, group.Accept,
                () => session.Accounts.SetGroupRolesAsync(group, cancellationToken: stop).ResponseAsync, stop));
        });
    }

    private static Command RemoveGroup(Shell shell)
    {
        var name = Name("GROUP");
        var command = new Command("rm", "Take all roles from a group") { name };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => dryRun.RemoveAsync(
            "group", parse.GetRequiredValue(name), api => api.SetGroupRolesAsync,
            new Grantee { Name = parse.GetRequiredValue(name) });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, stop) =>
        {
            var group = new Grantee { Name = parse.GetRequiredValue(name) };
            var answer = await session.Accounts.SetGroupRolesAsync(group, cancellationToken: stop);
            return PrintGroup(session, group, answer);
        });
    }

    private static int PrintGroup(Session session, Grantee group, SetUserRolesResponse answer)
    {
        session.Warn(answer.Warnings);
        return session.Say(group, $"the roles of group {group.Name} are: {GrantText.Format(group.Grants)}");
    }

    private static int PrintInvitation(Session session, string user, InviteUserResponse answer)
    {
        session.Error.WriteLine(
            $"{user} can use this invitation until {Times.Of(answer.ExpiresMs)}: "
            + $"orc auth accept --servers {string.Join(',', answer.Servers)}");
        session.Warn(answer.Warnings);
        return session.Say(answer, answer.Invitation);
    }

    private static Argument<string> Name(string kind) => new(kind) { Description = "the name" };
}
