using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Logins;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Users;

/// <summary>Implements <c>orc auth</c>, by which people log in.</summary>
internal static class AuthCommands
{
    public static Command Create(Shell shell) => new("auth", "Log in to a cluster as a person")
    {
        Accept(shell), LogIn(shell), Password(shell), Status(shell), LogOut(shell), OidcCommands.Create(shell),
    };

    private static Command Accept(Shell shell)
    {
        var servers = Servers();
        var command = new Command("accept", "Accept an invitation: choose a password, and log in") { servers };
        return shell.On(command, async (session, parse, stop) =>
        {
            var typed = await HiddenLine.ReadAsync(session.Streams, "Invitation: ", stop);
            var invitation = AccessToken.Parse(AccessToken.Invitation, typed) ?? throw new RefusedException(
                "this is no invitation; expected ORC-1-invitation-... from `orc user add`", ExitCode.Usage);
            using var flow = await LoginFlow.OpenAsync(session, parse.GetValue(servers), invitation.Fingerprint, stop);
            return flow.Save(await flow.AcceptAsync(invitation, stop));
        });
    }

    private static Command LogIn(Shell shell)
    {
        var user = new Argument<string?>("USER")
        {
            Arity = ArgumentArity.ZeroOrOne, Description = "your name [that of the last login]",
        };
        var (servers, oidc) = (Servers(), Flag.Switch("--oidc", "log in at the OpenID Connect provider, in a browser"));
        var fingerprint =
            Flag.Text("--fingerprint", "TEXT", "with --servers: the cluster's CA, from `orc auth status`");
        var port = Flag.Number("--port", $"local port to which the provider sends the browser [{BrowserLogin.Port}]");
        var command = new Command("login", "Log in for 12 hours") { user, servers, fingerprint, oidc, port };
        return shell.On(command, async (session, parse, stop) =>
        {
            using var flow =
                await LoginFlow.OpenAsync(session, parse.GetValue(servers), parse.GetValue(fingerprint), stop);
            var name = parse.GetValue(user) ?? flow.LastUser;
            return flow.Save(parse.GetValue(oidc) || name?.StartsWith("oidc:", StringComparison.Ordinal) == true
                ? await new BrowserLogin(session, flow.Auth).RunAsync(parse.GetValue(port) ?? BrowserLogin.Port, stop)
                : await flow.LogInAsync(name, changesPassword: false, stop));
        });
    }

    private static Command Password(Shell shell) => shell.On(
        new("password", "Change your password, and end your other sessions"), async (session, _, stop) =>
        {
            using var flow = await LoginFlow.OpenAsync(session, null, null, stop);
            return flow.Save(await flow.LogInAsync(flow.LastUser, changesPassword: true, stop));
        });

    private static Command Status(Shell shell) => shell.On(
        new("status", "Show your name, your roles and the cluster's fingerprint"), async (session, _, stop) =>
        {
            var login = await session.Auth.WhoAmIAsync(new(), cancellationToken: stop);
            var json = JsonOutput.Of(login);
            json["fingerprint"] = await ReadFingerprintAsync(session, stop);
            var table = new Table("user", AccountRecords.NameOf(login));
            table.Add("roles", GrantText.Format(login.Grants));
            table.Add("expires", Times.Of(login.ExpiresMs));
            table.Add("fingerprint", $"{json["fingerprint"]}");
            return session.Show(() => json, () => table);
        });

    private static Command LogOut(Shell shell) =>
        shell.On(new("logout", "End your session"), async (session, _, stop) =>
        session.Say(await session.Auth.LogOutAsync(new(), cancellationToken: stop), "you are logged out"));

    public static async Task<string> ReadFingerprintAsync(Session session, CancellationToken cancellation)
    {
        var ca = await new Joining.JoiningClient(session.Servers)
            .GetAuthorityAsync(new(), cancellationToken: cancellation);
        return AccessToken.FingerprintOf(TrustedAuthorities.Parse(ca.CaCertificatePem).All[0]);
    }

    private static Option<string?> Servers() =>
        Flag.Text("--servers", "HOST[:PORT],...", "servers of the cluster [those of the present context]");
}
