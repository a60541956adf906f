using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;

namespace Orchestrator.Cli.Operating;

/// <summary>Implements `orc cluster lock` and `orc cluster unlock`. While the cluster is locked, its servers do not
/// store the key for secrets on disk. After a restart, they can read secrets only when somebody has typed the unlock
/// key.</summary>
internal static class LockCommands
{
    public static Command Lock(Shell shell)
    {
        var off = Flag.Switch("--off", "turn the lock off: servers store the key for secrets on disk again");
        var rotate = Flag.Switch("--rotate", "replace the unlock key");
        var command = new Command("lock", "Require an unlock key before a restarted server can read secrets")
            { off, rotate };
        command.Validators.Add(result =>
        {
            if (result.GetValue(off) && result.GetValue(rotate))
                result.AddError("--off and --rotate cannot be used together; leave one of them out");
        });
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var verb = parse.GetValue(off) ? LockVerb.LockOff : parse.GetValue(rotate) ? LockVerb.LockRotate : LockVerb.LockOn;
            var answer = await session.Api.LockClusterAsync(new LockClusterRequest { Verb = verb }, cancellationToken: cancellation);
            session.Out.Write(session.Json ? JsonOutput.Text(JsonOutput.Of(answer)) : Describe(answer.UnlockKey));
            session.Warn(answer.Missed.Select(m =>
                $"{m}; this change applies to it when it is back, and until then it keeps the key for secrets as "
                + "before"));
            return ExitCode.Done;
        });
    }

    public static Command Unlock(Shell shell) =>
        shell.On(
            new Command(
                "unlock", "Unlock restarted servers; reads the unlock key from the terminal or standard input"),
                async (session, _, cancellation) =>
        {
            var key = await HiddenLine.ReadAsync(session.Streams, "Unlock key: ", cancellation);
            var answer = await session.Api.UnlockClusterAsync(new UnlockClusterRequest { UnlockKey = key }, cancellationToken: cancellation);
            session.Out.Write(session.Json ? JsonOutput.Text(JsonOutput.Of(answer)) : $"unlocked: {string.Join(", ", answer.Unlocked)}\n");
            session.Warn(answer.Missed.Select(m => $"{m}; run `orc cluster unlock` again when it is back"));
            return answer.Missed.Count == 0 ? ExitCode.Done : ExitCode.Failed;
        });

    public static Command RotateKey(Shell shell) => shell.On(
        new("rotate-key", "Encrypt all secrets with a new key; no service restarts"), async (session, _, stop) =>
        {
            var isLocked = (await session.Api.GetClusterInfoAsync(new(), cancellationToken: stop)).Locked;
            var key = isLocked ? await HiddenLine.ReadAsync(session.Streams, "Unlock key: ", stop) : "";
            var answer = await session.Api.RotateDataKeyAsync(new() { UnlockKey = key }, cancellationToken: stop);
            session.Warn(answer.Missed.Select(server => $"{server}; it deletes the old key when it is back"));
            return session.Say(answer, $"{answer.Secrets} secrets are now encrypted with the key {answer.KeyId}");
        });

    /// <summary>Returns a message that names the locked servers, or null if every server can decrypt secrets.</summary>
    public static string? Waiting(IEnumerable<string> servers) =>
        string.Join(", ", servers) is { Length: > 0 } names
            ? $"{names} locked, so secrets cannot be read there; run 'orc cluster unlock' and type the unlock key"
            : null;

    private static string Describe(string key) => key.Length == 0
        ? "The lock is off: restarted servers can read secrets at once.\n"
        : $"""
            A server that starts from now on reads no secrets until somebody types this key at 'orc cluster unlock':

              {key}

            Keep it apart from the servers. Nobody can show it again, and without it secrets are lost when all servers have stopped.

            """;
}
