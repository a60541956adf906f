using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Contexts;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Logins;

/// <summary>Asks a person for a password and a code, and saves the session as a context.</summary>
internal sealed class LoginFlow(Session session, ServerChannel channel, string? lastUser) : IDisposable
{
    public Auth.AuthClient Auth { get; } = new(channel);

    public string? LastUser => lastUser;

    /// <param name="servers">The value of <c>--servers</c>. Without it, the present context names the cluster.</param>
    public static async Task<LoginFlow> OpenAsync(
        Session session, string? servers, string? fingerprint, CancellationToken cancellation)
    {
        var context = servers is null && File.Exists(session.ContextPath) ? AdminContext.Load(session.ContextPath)
            : null;
        var addresses = context?.Servers ?? ClusterConnection.ParseServers(servers ?? "", "--servers");
        var trusted = fingerprint is not null
            ? await ClusterConnection.FetchAuthorityAsync(addresses, fingerprint, cancellation)
            : TrustedAuthorities.Parse(context?.Ca ?? throw new RefusedException(
                "--servers needs --fingerprint, which `orc auth status` shows to each user of the cluster",
                ExitCode.Usage));
        return new(session, ClusterConnection.WithSsh(new ServerChannel(addresses, trusted)), context?.User);
    }

    public async Task<IssuedLogin> LogInAsync(string? user, bool changesPassword, CancellationToken cancellation)
    {
        var request = new LogInRequest
        {
            User = user ?? throw new RefusedException("run `orc auth login` with your name or --oidc", ExitCode.Usage),
            Password = await HiddenLine.ReadAsync(session.Streams, $"Password of {user}: ", cancellation),
            NewPassword = changesPassword ? await ChoosePasswordAsync(cancellation) : "",
            Code = await ReadCodeAsync(cancellation),
        };
        return await Auth.LogInAsync(request, cancellationToken: cancellation);
    }

    public async Task<IssuedLogin> AcceptAsync(AccessToken invitation, CancellationToken cancellation)
    {
        var request = new InvitationRequest { Invitation = invitation.Text };
        var invited = await Auth.ReadInvitationAsync(request, cancellationToken: cancellation);
        request.Password = await ChoosePasswordAsync(cancellation);
        foreach (var rows in session.Streams.Terminal ? invited.QrRows.Chunk(2) : [])
            session.Error.WriteLine($"\e[30;107m{string.Concat(rows[0].Zip(rows[^1], Block))}\e[0m");
        session.Error.WriteLine($"Add this key for {invited.Name} to your authenticator app: {invited.TotpKey}");
        request.Code = await ReadCodeAsync(cancellation);
        return await Auth.AcceptInvitationAsync(request, cancellationToken: cancellation);
    }

    public int Save(IssuedLogin issued)
    {
        var context = new AdminContext([.. channel.Addresses.Union(issued.Servers)], issued.CaCertificatePem, "", "")
        {
            Token = issued.Token, User = AccountRecords.NameOf(issued.Login),
        };
        var name = session.Contexts.Save(NameOfContext(issued.Login.Name), context);
        session.Contexts.Use(name);
        SavedContextCommands.WarnOfVariable(session);
        return session.Say(
            issued.Login, $"you are logged in as {context.User} ({GrantText.Format(issued.Login.Grants)})"
            + $" until {Times.Of(issued.Login.ExpiresMs)}; orc now uses the context {name}");
    }

    public void Dispose() => channel.Dispose();

    private static string NameOfContext(string user) =>
        user.Split('@', '#')[0] is var name && SavedContexts.IsName(name) ? name : "login";

    private async Task<string> ChoosePasswordAsync(CancellationToken cancellation)
    {
        var password = await HiddenLine.ReadAsync(session.Streams, "New password: ", cancellation);
        if (AccountRules.PasswordError(password) is { } error)
            throw new RefusedException(error, ExitCode.Usage);
        return password == await HiddenLine.ReadAsync(session.Streams, "New password again: ", cancellation) ? password
            : throw new RefusedException("the two passwords differ", ExitCode.Usage);
    }

    private Task<string> ReadCodeAsync(CancellationToken cancellation) =>
        HiddenLine.ReadAsync(session.Streams, "Code from the authenticator app: ", cancellation);

    private static char Block(char upper, char lower) => " ▄▀█"[(upper == '1' ? 2 : 0) + (lower == '1' ? 1 : 0)];
}
