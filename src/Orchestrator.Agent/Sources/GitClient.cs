using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.Linux.Confining;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Isolation = Orchestrator.Linux.Confining.Isolation;

namespace Orchestrator.Agent.Sources;

/// <summary>Runs git and ssh in the sandbox, for one call about one source.</summary>
internal sealed partial class GitClient
{
    public const string Tags = "refs/tags/";

    private const int ScanBytesMost = 65_536, SshPort = 22;

    // A small download can unpack to a huge size, which only the time of its check reveals.
    private const int CpuSecondsMost = 90;

    private readonly Sandbox _sandbox;
    private readonly SourceOptions _options;
    private readonly GitRemote _remote;
    private readonly NodePrograms _programs;
    private readonly GitSetup _setup;

    /// <exception cref="InvalidDataException">The source has no valid address.</exception>
    public GitClient(Sandbox sandbox, SourceOptions options, GitRemote remote)
    {
        Url = GitUrl.Parse(remote.Settings.Url) ?? throw new InvalidDataException("the source's address is invalid");
        (_sandbox, _options, _remote, _programs) = (sandbox, options, remote, new NodePrograms(options));
        (_setup, FetchBytesLeft) = (new GitSetup(remote, Url, options.Proxy), options.Limits.FetchBytes);
    }

    public GitUrl Url { get; }

    public string Address => _remote.Settings.Url;

    public GitPurpose Purpose => _remote.Purpose;

    public SourceLimits Limits => _options.Limits;

    /// <summary>The size that further downloads of this call may have.</summary>
    public long FetchBytesLeft { get; set; }

    /// <summary>Returns the keys of the host, such as "ssh-ed25519 AAAA...". Those that ssh prefers come first.
    /// </summary>
    public async Task<List<string>> ScanHostAsync(CancellationToken stop)
    {
        var port = (Url.Port == 0 ? SshPort : Url.Port).ToString(CultureInfo.InvariantCulture);
        string[] arguments = ["-T", "15", "-t", "ed25519,ecdsa,rsa", "-p", port, Url.Host.Trim('[', ']')];
        var result = await _sandbox.RunAsync(
            new SandboxJob(_programs.KeyScan, arguments, GitSetup.WithoutSecrets()), ScanBytesMost, stop);
        var keys = HostKey().Matches(Encoding.UTF8.GetString(result.Output)).Select(key => key.Groups[1].Value)
            .Where(HostKeys.IsKey).Distinct().OrderBy(key => !key.StartsWith("ssh-ed25519", StringComparison.Ordinal))
            .ThenBy(key => key, StringComparer.Ordinal).ToList();
        return keys.Count > 0 ? keys : throw new GitProblemException(
            GitProblemKind.Unreachable, $"node {_options.Hostname} finds no SSH server at port {port} of {Url.Host}");
    }

    /// <summary>Returns commits by the names of the refs that the source follows.</summary>
    public async Task<Dictionary<string, string>> ListRefsAsync(CancellationToken stop)
    {
        var (arguments, prefix, missing) = QuestionOf(_remote.Settings);
        var listed = Url.IsSsh ? null
            : await HttpRefs.TryListAsync(_remote.Settings, prefix, _setup.FindLogin(), _options, stop);
        var refs = (listed ?? await ListByGitAsync(arguments, stop))
            .Where(each => prefix == Tags ? each.Key.StartsWith(Tags, StringComparison.Ordinal) : each.Key == prefix)
            .ToDictionary();
        if (refs.Count > Limits.Refs)
            throw TooManyRefs();
        return refs.Count > 0 ? refs : throw new GitProblemException(GitProblemKind.NoRef, $"{Address} has {missing}");
    }

    /// <summary>Runs a command of git with the network and the secrets.</summary>
    /// <param name="directory">The copy of the repository; null for none.</param>
    public async Task<SandboxResult> AskAsync(
        string address, string? directory, string[] arguments, long outputBytesMost, CancellationToken stop)
    {
        var job = JobOf(_setup.For(address), directory, arguments, isWriting: true);
        job = Url.IsSsh ? job with { Variables = [.. job.Variables, $"GIT_SSH={_programs.Ssh}"] } : job;
        var result = await _sandbox.RunAsync(job, outputBytesMost, stop);
        // GitLab redirects an address without this ending to the one with it.
        if (GitFailures.IsRedirect(result) && !address.EndsWith(".git", StringComparison.Ordinal))
            return await AskAsync(address.TrimEnd('/') + ".git", directory, arguments, outputBytesMost, stop);
        return result with { Errors = WithoutToken(result.Errors) };
    }

    /// <summary>Runs a command of git in a copy, without the network and the secrets.</summary>
    public Task<SandboxResult> RunAsync(
        string directory, string[] arguments, long outputBytesMost, CancellationToken stop) => _sandbox.RunAsync(
        JobOf(GitSetup.WithoutNetwork(), directory, arguments, arguments[0] == "init"), outputBytesMost, stop);

    public Task<SandboxResult> StreamAsync(
        string directory, string[] arguments, string input, Func<Stream, CancellationToken, Task> read,
        CancellationToken stop)
    {
        var job = JobOf(GitSetup.WithoutNetwork(), directory, arguments, isWriting: false);
        return _sandbox.RunAsync(job with { Input = Encoding.ASCII.GetBytes(input) }, read, stop);
    }

    /// <summary>Explains a failure of <see cref="AskAsync"/>. Returns null if the copy may be the cause.</summary>
    public async Task<GitProblemException?> FindRemoteAsync(
        string address, SandboxResult result, CancellationToken stop)
    {
        if (!GitFailures.IsWrongHostKey(result))
            return new GitFailures(GitUrl.Parse(address) ?? Url, address, _options.Hostname).FindRemote(result);
        // The program ssh names the key only if one of the same type is pinned.
        var fingerprint = Fingerprint().Match(result.Errors) is { Success: true } named ? named.Groups[1].Value
            : HostKeys.FingerprintOf((await ScanHostAsync(stop))[0]);
        return new GitProblemException(
            GitProblemKind.HostKey,
            $"{Url.Host} shows node {_options.Hostname} the host key {fingerprint}, which is not the pinned one",
            fingerprint);
    }

    public GitProblemException Unreachable(string address, SandboxResult result) =>
        new GitFailures(Url, address, _options.Hostname).Unreachable(result);

    private static (string[] Arguments, string Prefix, string Missing) QuestionOf(GitSettings settings)
    {
        if (settings.Tags.Length > 0)
            return (["ls-remote", "--tags", "origin"], Tags, "no tags");
        var branch = $"refs/heads/{settings.Branch}";
        return settings.Branch.Length > 0
            ? (["ls-remote", "--heads", "origin", branch], branch, $"no branch {settings.Branch}")
            : (["ls-remote", "origin", "HEAD"], "HEAD", "no commit on its default branch");
    }

    private async Task<Dictionary<string, string>> ListByGitAsync(string[] arguments, CancellationToken stop)
    {
        var result = await AskAsync(Address, null, arguments, Limits.RefsBytes, stop);
        if (result.IsTooLong || result.IsOutOfMemory)
            throw TooManyRefs();
        if (result.Code != 0)
            throw await FindRemoteAsync(Address, result, stop) ?? Unreachable(Address, result);
        var refs = new Dictionary<string, string>(StringComparer.Ordinal);
        // The commit of an annotated tag follows the tag itself, with "^{}" after the name.
        foreach (Match line in RefLine().Matches(Encoding.UTF8.GetString(result.Output)))
            refs[line.Groups[2].Value] = line.Groups[1].Value;
        return refs;
    }

    private GitProblemException TooManyRefs() => new GitProblemException(
        GitProblemKind.BadCommit, $"{Address} has more than {Limits.Refs} branches or tags, which is the limit");

    private SandboxJob JobOf(Isolation isolation, string? directory, string[] arguments, bool isWriting)
    {
        SharedPath[] copy = directory is null ? [] : [new SharedPath(directory, GitSetup.Repository, isWriting)];
        var limited = isolation with
        {
            Paths = [.. isolation.Paths, .. copy],
            FileBytesMost = Math.Max(FetchBytesLeft, ScanBytesMost),
            CpuSecondsMost = CpuSecondsMost,
        };
        return new SandboxJob(_programs.Git, arguments, limited)
        {
            Variables =
            [
                $"HOME={GitSetup.Home}", "PATH=/usr/local/bin:/usr/bin:/bin", "GIT_TERMINAL_PROMPT=0",
                "GIT_CONFIG_NOSYSTEM=1", .. copy.Select(path => $"GIT_DIR={path.Target}"),
            ],
        };
    }

    // Git prints the text of a forge's error, which may repeat the request.
    private string WithoutToken(string text) => _setup.Token.Length == 0 ? text
        : text.Replace(_setup.Login, "***", StringComparison.Ordinal)
            .Replace(_setup.Token, "***", StringComparison.Ordinal);

    [GeneratedRegex(@"^([0-9a-f]{40}|[0-9a-f]{64})\t([^\s^]+)(?:\^\{\})?$", RegexOptions.Multiline)]
    private static partial Regex RefLine();

    [GeneratedRegex(@"^[^#\s]+ ([a-z0-9-]+ [A-Za-z0-9+/]+=*)$", RegexOptions.Multiline)]
    private static partial Regex HostKey();

    [GeneratedRegex(@"sent by the remote host is\s+(SHA256:[A-Za-z0-9+/]{43})")]
    private static partial Regex Fingerprint();
}
