using System.CommandLine;
using Google.Protobuf;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Contexts;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Logins;

/// <summary>
/// Implements `orc cluster context`, which manages context files. Such a file contains an administrator's certificate
/// and the addresses of the servers.
/// </summary>
internal static class ContextCommands
{
    public const long DefaultMs = 90L * 86_400_000;

    public static Command Create(Shell shell) =>
        new("context", "The files through which this program finds the cluster")
        {
            Make(shell), List(shell), Refresh(shell),
        };

    /// <summary>Renews the certificate and the CAs in the context file if they are from an earlier step of a rotation
    /// of the CA.</summary>
    public static async Task FollowAuthorityAsync(Session session, int step, CancellationToken cancellation)
    {
        var path = session.ContextPath;
        var context = step == 0 ? null : AdminContext.Load(path);
        if (context is null)
            return;
        if (context.ToCredentials().Trusted.Step < step)
            await ContextRenewal.RenewAsync(session, context, cancellation);
        // A server renews its own context file, so the file may be newer than the connection even without a renewal.
        session.Disconnect();
    }

    private static Command Make(Shell shell)
    {
        var name = new Argument<string>("NAME") { Description = "the administrator who gets the file, such as alice" };
        var ttl = Flag.Milliseconds(
            "--ttl", "time until the context expires, at most 366d; default: 90d, renewed in use");
        var file = Flag.Text("--out", "FILE", "the file to write; default: NAME.json in this directory");
        return shell.On(
            new Command("create", "Write a context file for another administrator, who can be revoked alone")
            {
                name, ttl, file,
            },
            async (session, parse, cancellation) =>
        {
            var (holder, pending) = (parse.GetRequiredValue(name), new PendingCredentials());
            var path = parse.GetValue(file) ?? $"{holder}.json";
            if (File.Exists(path))
                throw new RefusedException($"{path} exists already; choose another file with --out", ExitCode.Usage);
            var request = new SignContextRequest
            {
                Name = holder,
                LivesMs = parse.GetValue(ttl) ?? DefaultMs,
                Renews = parse.GetValue(ttl) is null,
                CertificateRequest = ByteString.CopyFrom(pending.Request),
            };
            var signed = await session.Access.SignContextAsync(request, cancellationToken: cancellation);
            var credentials = pending.Complete(signed.CertificatePem, signed.CaCertificatePem);
            AdminContext.Of(credentials, [.. signed.Servers]).Save(Path.GetFullPath(path));
            session.Out.WriteLine(path);
            session.Error.WriteLine(
                $"{holder} can use it until {credentials.Certificate.NotAfter.ToUniversalTime():yyyy-MM-dd HH:mm} UTC; "
                + "it contains a private key, so send it by a safe way");
            return ExitCode.Done;
        });
    }

    private static Command List(Shell shell) => shell.OnList(
        new Command("ls", "List the administrators who have a context of their own"),
        async (session, _, cancellation) =>
    {
        var answer = await session.Access.ListAccessAsync(new(), cancellationToken: cancellation);
        return session.Show(() => JsonOutput.List(answer.Administrators, JsonOutput.Of), () =>
        {
            var table = new Table("NAME", "CREATED", "BY", "EXPIRES", "REVOKED");
            foreach (var administrator in answer.Administrators)
                table.Add(
                    administrator.Name, $"{Text.Age(administrator.CreatedMs, session.Time)} ago",
                    administrator.CreatedBy, Times.Of(administrator.ExpiresMs), Revoked(answer, administrator.Name));
            return table;
        });
    });

    private static Command Refresh(Shell shell) => shell.On(
        new Command("refresh", "Write the servers and the CA that the cluster has now into the context file"),
        async (session, _, cancellation) =>
    {
        var info = await session.Api.GetClusterInfoAsync(new(), cancellationToken: cancellation);
        await FollowAuthorityAsync(session, info.AuthorityStep, cancellation);
        var path = session.ContextPath;
        var (context, advertised) = (AdminContext.Load(path), info.Servers.Select(s => s.ApiAddress).ToList());
        var servers = await ContextAddresses.RefreshAsync(context, advertised, cancellation);
        (context with { Servers = servers }).Save(path);
        session.Out.WriteLine($"{path}: {string.Join(", ", servers)}");
        return ExitCode.Done;
    });

    private static string Revoked(ListAccessResponse answer, string name) =>
        answer.Revocations.FirstOrDefault(r => r.Kind == CredentialKind.CredentialAdmin && r.Name == name) is { } found
            ? Times.Of(found.RevokedMs) : "";
}
