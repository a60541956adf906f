using System.Text.RegularExpressions;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;

namespace Orchestrator.Agent.Sources;

/// <summary>Explains why git could not read from a forge. Git has only one exit code, so its words decide.</summary>
/// <param name="address">The address of the repository.</param>
/// <param name="node">The hostname of this node.</param>
internal sealed partial class GitFailures(GitUrl url, string address, string node)
{
    private const int ReasonCharsMost = 200;

    public static bool IsRedirect(SandboxResult result) => result.Says("returned error: 30");

    public static bool IsWrongHostKey(SandboxResult result) => result.Says("Host key verification failed");

    /// <summary>True if the forge lacks the commit, or sends only those that have a ref.</summary>
    public static bool IsUnknownCommit(SandboxResult result) => result.Says("not our ref", "unadvertised object");

    public static bool IsTooLarge(SandboxResult result) => result.IsOutOfMemory || Exhausted().IsMatch(result.Errors);

    /// <summary>True if the copy may be the cause, although git also reports a broken connection.</summary>
    public static bool IsOfCopy(SandboxResult result) => result.Says("index-pack", "corrupt", "bad object", ".lock");

    /// <summary>Returns the first line of the errors that tells something.</summary>
    public static string Reason(SandboxResult result)
    {
        var lines = result.Errors.Split(['\n', '\r']).Select(line => Prefixes().Replace(line, "")).ToList();
        var reason = ReplicaText.OneLine(lines.Find(line => line.Any(char.IsLetter)
            && !line.StartsWith("warning:", StringComparison.OrdinalIgnoreCase)) ?? $"exit code {result.Code}");
        return reason[..Math.Min(reason.Length, ReasonCharsMost)].TrimEnd('.', ' ');
    }

    /// <summary>Returns null if neither the forge nor the network is the cause for sure.</summary>
    public GitProblemException? FindRemote(SandboxResult result)
    {
        if (IsRedirect(result))
            return Denied($"{address} redirects to another address; give the source the repository's present one");
        if (result.Says("couldn't find remote ref"))
            return new GitProblemException(GitProblemKind.NoRef, $"{address} no longer has the branch or tag");
        if (result.Says("could not read Username", "Authentication failed", "error: 401", "error: 403", "' not found"))
            return Denied($"{url.Host} refuses to show {url.Path}, or has no such repository; check the address, "
                + "and give a token that may read it with --token-file");
        if (result.Says("unable to access") && result.Says("certificate"))
            return Unreachable(result, "; if the forge has its own CA, name it with --ca-file");
        // The refusal repeats the name of the host, which may look like a failure of the server.
        if (result.Says("unable to access")
            || (SshFailure().IsMatch(result.Errors) && !result.Says("Permission denied (publickey")))
            return Unreachable(result);
        return !url.IsSsh || !result.Says("Could not read from remote repository") ? null
            : Denied($"{url.Host} refuses the deploy key for {url.Path}, or has no such repository "
                + $"({Reason(result)})");
    }

    public GitProblemException Unreachable(SandboxResult result, string remedy = "") => new GitProblemException(
        GitProblemKind.Unreachable, $"node {node} cannot read {address}: {Reason(result)}{remedy}");

    private static GitProblemException Denied(string message) =>
        new GitProblemException(GitProblemKind.Denied, message);

    // A forge that runs out of memory sends the same words, and its commit may be fine.
    [GeneratedRegex(
        "^(?!remote: ).*(?:index-pack died of signal|File too large|Out of memory)", RegexOptions.Multiline)]
    private static partial Regex Exhausted();

    [GeneratedRegex("^(?:(?:fatal|error|remote|ssh): *|unable to access '[^']*': )*")]
    private static partial Regex Prefixes();

    [GeneratedRegex(
        "^ssh: |^Connection |kex_exchange|Unable to negotiate|Timeout|Broken pipe|disconnect|internal",
        RegexOptions.Multiline | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SshFailure();
}
