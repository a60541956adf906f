using System.CommandLine;
using System.Text;
using Google.Protobuf;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Images;

/// <summary>Implements `orc login`, `orc logout` and `orc registry ls`. The cluster stores these logins for image
/// registries, and all nodes use them to pull images.</summary>
internal static class LoginCommands
{
    public static IEnumerable<Command> All(Shell shell) => [Login(shell), Logout(shell)];

    private static Command Login(Shell shell)
    {
        var registry = Registry();
        var username = Flag.Text("--username", "USER", "account with which nodes pull; it needs no other rights", "-u");
        var piped = Flag.Switch("--password-stdin", "read the password from standard input");
        var helper = Flag.Text("--helper", "NAME", "get logins from the program docker-credential-NAME on the servers");
        return shell.On(
            new Command("login", "Log in to a registry for all nodes") { registry, username, piped, helper },
            async (session, parse, cancellation) =>
        {
            var (name, user) = (parse.GetRequiredValue(registry), parse.GetValue(username));
            if (parse.GetValue(helper) is { } program)
                return user is null && !parse.GetValue(piped)
                    ? await UseHelperAsync(session, name, program, cancellation)
                    : throw new RefusedException("--helper takes neither a user nor a password", ExitCode.Usage);
            if (string.IsNullOrEmpty(user))
                throw new RefusedException("missing --username: the account with which nodes pull", ExitCode.Usage);
            var password = await ReadPasswordAsync(session, parse.GetValue(piped), cancellation);
            var request = new CreateSecretRequest { Kind = SecretKind.Login, Name = name, Content = password, Replace = true, Labels = { [SecretRules.Username] = user } };
            session.Warn((await session.Api.CreateSecretAsync(request, cancellationToken: cancellation)).Warnings);
            session.Out.WriteLine($"all nodes pull from {name} as {user} from now on");
            return ExitCode.Done;
        });
    }

    private static async Task<int> UseHelperAsync(
        Session session, string registry, string helper, CancellationToken cancellation)
    {
        var program = $"docker-credential-{helper}";
        // Each login needs a new version, and that follows from the content.
        var request = new CreateSecretRequest
        {
            Kind = SecretKind.Login, Name = registry, Replace = true,
            Content = ByteString.CopyFromUtf8(Session.NewRequestId()),
            Labels = { [SecretRules.Username] = program, [SecretRules.Helper] = helper },
        };
        session.Warn((await session.Api.CreateSecretAsync(request, cancellationToken: cancellation)).Warnings);
        session.Out.WriteLine($"all nodes pull from {registry} with the logins of {program} from now on");
        return ExitCode.Done;
    }

    private static Command Logout(Shell shell)
    {
        var registry = Registry();
        var command = new Command("logout", "Log out from a registry on all nodes") { registry };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => dryRun.RemoveAsync(
            "login", parse.GetRequiredValue(registry), api => api.RemoveSecretAsync,
            new RemoveSecretRequest { Kind = SecretKind.Login, Name = parse.GetRequiredValue(registry) });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            var name = parse.GetRequiredValue(registry);
            await session.Api.RemoveSecretAsync(new RemoveSecretRequest { Kind = SecretKind.Login, Name = name }, cancellationToken: cancellation);
            session.Out.WriteLine($"nodes pull from {name} without a login from now on");
            return ExitCode.Done;
        });
    }

    /// <summary>Creates `orc registry ls`.</summary>
    public static Command List(Shell shell) => shell.OnList(
        new Command("ls", "List registries and the accounts with which nodes pull"), async (session, _, cancellation) =>
    {
        var logins = (await session.Api.ListSecretsAsync(new ListSecretsRequest { Kind = SecretKind.Login }, cancellationToken: cancellation)).Secrets;
        return session.Show(() => JsonOutput.List(logins, JsonOutput.Of), () =>
        {
            var table = new Table("REGISTRY", "USER", "SINCE");
            foreach (var login in logins.Select(l => l.Secret))
                table.Add(login.Name, login.Labels[SecretRules.Username], Text.Age(login.CreatedMs) + " ago");
            return table;
        });
    });

    private static async Task<ByteString> ReadPasswordAsync(Session session, bool piped, CancellationToken cancellation)
    {
        if (piped)
            return Line(Encoding.UTF8.GetString((await ByteString.FromStreamAsync(session.Streams.In, cancellation)).Span));
        return Line(await HiddenLine.ReadAsync(session.Streams, "password: ", cancellation));
    }

    // Removes the line break at the end of a password. A file with a password usually has one, but it is not part of
    // the password.
    private static ByteString Line(string text) => ByteString.CopyFromUtf8(text.TrimEnd('\r', '\n'));

    private static Argument<string> Registry() =>
        new("REGISTRY") { Description = "HOST or HOST:PORT", Arity = ArgumentArity.ZeroOrOne, DefaultValueFactory = _ => ImageReference.DefaultRegistry };
}
