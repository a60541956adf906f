using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Users;

/// <summary>Implements <c>orc auth oidc</c>.</summary>
internal sealed class OidcCommands
{
    private readonly Argument<string> _issuer = new("ISSUER") { Description = "URL of the provider" };
    private readonly Option<string> _client = new("--client-id")
    {
        Required = true, HelpName = "ID", Description = "the cluster's name at the provider",
    };
    private readonly Option<string?> _secret = Flag.Text("--client-secret-file", "FILE", "omit it for a public client");
    private readonly Option<string[]> _scopes =
        Flag.Many("--scope", "NAME", "a scope beside openid, profile and email");
    private readonly Option<string?> _claim = Flag.Text("--groups-claim", "NAME", "the claim with the groups [groups]");
    private readonly Option<string?> _root = Flag.Text("--ca", "FILE", "CA of the provider, if it is a private one");

    public static Command Create(Shell shell)
    {
        var options = new OidcCommands();
        var set = new Command("set", "Set the provider")
        {
            options._issuer, options._client, options._secret, options._scopes, options._claim, options._root,
        };
        return new("oidc", "Let people log in with OpenID Connect")
        {
            shell.On(set, options.SetAsync),
            Remove(shell),
        };
    }

    private static Command Remove(Shell shell) => shell.OnDestructive(
        new Command("rm", "Remove the provider, and end its sessions"),
        (dryRun, _) => dryRun.RemoveAsync("provider", "oidc", api => api.SetOidcAsync, new SetOidcRequest()),
        async (session, _, stop) =>
        {
            var answer = await session.Accounts.SetOidcAsync(new(), cancellationToken: stop);
            session.Warn(answer.Warnings);
            return session.Say(answer, "the provider is removed");
        });

    private async Task<int> SetAsync(Session session, ParseResult parse, CancellationToken cancellation)
    {
        var request = new SetOidcRequest { Provider = Read(parse), ClientSecret = ReadFile(parse.GetValue(_secret)) };
        if (request.Provider.Issuer.Length == 0)
            throw new RefusedException("the issuer is empty; expected a URL with https", ExitCode.Usage);
        session.Warn((await session.Accounts.SetOidcAsync(request, cancellationToken: cancellation)).Warnings);
        var servers = (await session.Api.GetClusterInfoAsync(new(), cancellationToken: cancellation)).Servers;
        return session.Say(
            request.Provider, $"people log in with: orc auth login --oidc --servers {servers[0].ApiAddress} "
            + $"--fingerprint {await AuthCommands.ReadFingerprintAsync(session, cancellation)}");
    }

    private OidcProvider Read(ParseResult parse) => new()
    {
        Issuer = parse.GetRequiredValue(_issuer), ClientId = parse.GetRequiredValue(_client),
        Scopes = { "profile", "email", parse.GetValue(_scopes) ?? [] }, GroupsClaim = parse.GetValue(_claim) ?? "",
        RootPem = ReadFile(parse.GetValue(_root)),
    };

    private static string ReadFile(string? path) => path is null ? "" : File.ReadAllText(path).Trim();
}
