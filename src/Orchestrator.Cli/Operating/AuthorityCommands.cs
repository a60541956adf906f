using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Logins;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Trust;

namespace Orchestrator.Cli.Operating;

/// <summary>Implements `orc cluster ca`, which replaces the certificate authority of the cluster.</summary>
internal static class AuthorityCommands
{
    private const string NewBackup =
        "make a new backup of the cluster now, unless it makes them itself; workers refuse a cluster that is restored "
        + "from an earlier one";

    private const string Logins =
        "`finish` ends all tokens, sessions and invitations; then rotate each token of `orc token ls` that is still "
        + "needed, and give people the new fingerprint for `orc auth login --fingerprint`";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30), s_pause = TimeSpan.FromMilliseconds(200);

    public static Command Create(Shell shell) => new("ca", "Replace the certificate authority (CA) of the cluster")
    {
        Status(shell), Rotate(shell), Finish(shell),
    };

    private static Command Status(Shell shell) => shell.On(
        new Command("status", "Show the CA, and which machines and administrators have not followed its rotation"),
        async (session, _, cancellation) => Show(session, await StatusAsync(session, cancellation)));

    private static Command Rotate(Shell shell) => shell.On(
        new Command("rotate", "Create a new CA, and give it to all machines; the old one works until `finish`"),
        async (session, _, cancellation) =>
    {
        var status = await StatusAsync(session, cancellation);
        if (status.Phase == RotationPhase.RotationNone)
            status = await AdvanceAsync(session, status, force: false, cancellation);
        await ContextCommands.FollowAuthorityAsync(session, status.Step, cancellation);
        session.Error.WriteLine(
            "The cluster trusts both CAs now. Run `orc cluster context refresh` with each other context file. Give "
            + "the output of `orc registry ca` to clients of the registry. Then run `orc cluster ca finish`.");
        session.Warn([NewBackup, Logins]);
        return Show(session, status);
    });

    private static Command Finish(Shell shell)
    {
        var force = Flag.Switch("--force", "lock out the nodes and administrators that do not have the new CA");
        return shell.On(
            new Command("finish", "Switch to the new CA, and refuse all certificates and tokens of the old one")
            {
                force,
            },
            async (session, parse, cancellation) =>
        {
            var status = await StatusAsync(session, cancellation);
            if (status.Phase == RotationPhase.RotationNone)
                throw new RefusedException("no rotation of the CA has begun; run `orc cluster ca rotate` first");
            await ContextCommands.FollowAuthorityAsync(session, status.Step, cancellation);
            while (status.Phase != RotationPhase.RotationNone)
                status = await AdvanceAsync(session, status, parse.GetValue(force), cancellation);
            await ContextCommands.FollowAuthorityAsync(session, status.Step, cancellation);
            session.Error.WriteLine(
                "The old CA is refused now. `orc cluster info --tokens` shows the new join tokens. Run `orc cluster "
                + "context refresh` with each other context file again, so that it no longer trusts the old CA.");
            session.Warn([NewBackup, Logins]);
            return Show(session, await StatusAsync(session, cancellation));
        });
    }

    private static async Task<AuthorityStatus> StatusAsync(Session session, CancellationToken cancellation) =>
        await session.Access.GetAuthorityStatusAsync(new(), cancellationToken: cancellation);

    // Takes the next step, and waits a while for the machines that are up. The next step is refused if it needs a
    // machine that has not followed.
    private static async Task<AuthorityStatus> AdvanceAsync(
        Session session, AuthorityStatus before, bool force, CancellationToken cancellation)
    {
        var status = await session.Access.AdvanceAuthorityAsync(
            new() { FromStep = before.Step, Force = force }, cancellationToken: cancellation);
        var began = session.Time.GetTimestamp();
        while (status.Behind.Any(h => WillFollow(h, status.Phase)) && session.Time.GetElapsedTime(began) < s_patience)
        {
            await Task.Delay(s_pause, session.Time, cancellation);
            status = await StatusAsync(session, cancellation);
        }
        return status;
    }

    private static bool WillFollow(AuthorityHolder holder, RotationPhase phase) =>
        holder.Reachable && (!holder.LacksNew || phase == RotationPhase.RotationPrepared);

    private static int Show(Session session, AuthorityStatus status) => session.Show(() => JsonOutput.Of(status), () =>
    {
        var table = new Table("CA", "");
        table.Add("rotation", status.Phase == RotationPhase.RotationNone ? "none" : "begun; both CAs are trusted");
        table.Add("in use", $"sha256:{status.Fingerprints[0]}");
        foreach (var other in status.Fingerprints.Skip(1))
            table.Add(status.Phase == RotationPhase.RotationPrepared ? "new" : "old", $"sha256:{other}");
        foreach (var holder in status.Behind)
            table.Add(RotationRules.NameOf(holder), Words(holder, status.Phase));
        return table;
    });

    private static string Words(AuthorityHolder holder, RotationPhase phase) => holder switch
    {
        { LacksNew: true, Reachable: false } when phase != RotationPhase.RotationPrepared => "is locked out",
        { Kind: CredentialKind.CredentialAdmin } => "must run `orc cluster context refresh`",
        { Reachable: false } => "is down, and follows when it returns",
        _ => "has not followed yet; if this lasts, look into its log, and check that it runs this release",
    };
}
