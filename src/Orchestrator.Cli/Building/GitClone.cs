using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using Orchestrator.BuildContexts;
using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Cli.Building;

/// <summary>The files of a git repository in a temporary directory. The program git runs with the user's credentials,
/// but it asks no questions and runs no program that the repository names.</summary>
[SupportedOSPlatform("linux")]
internal sealed class GitClone : IDisposable
{
    private const int OutputCharsMax = 4000;
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);

    private readonly string _directory;
    private readonly SafeFileHandle _root;

    private GitClone(string directory, SafeFileHandle root)
    {
        _directory = directory;
        _root = root;
    }

    /// <param name="address">A URL with perhaps "#REF:DIRECTORY".</param>
    /// <param name="commit">The expected commit; empty for any.</param>
    /// <exception cref="RefusedException">Git fails, or the directory does not exist.</exception>
    public static async Task<GitClone> MakeAsync(
        string address, bool keepsGitDirectory, string commit, CancellationToken cancellation)
    {
        var git = GitAddress.Parse(address);
        var url = git.Url.StartsWith("github.com/", StringComparison.Ordinal) ? "https://" + git.Url : git.Url;
        url = url.StartsWith("git+", StringComparison.Ordinal) ? url[4..] : url;
        if (git.Reference.StartsWith('-'))
            throw new RefusedException($"\"{git.Reference}\" is no branch, tag or commit", ExitCode.Usage);
        var directory = Directory.CreateTempSubdirectory("orc-git-").FullName;
        try
        {
            await FetchAsync(directory, url, git.Reference.Length > 0 ? git.Reference : "HEAD", cancellation);
            await CheckCommitAsync(directory, commit, cancellation);
            if (keepsGitDirectory)
                RemoveLogin(Path.Combine(directory, ".git"), url);
            else
                Directory.Delete(Path.Combine(directory, ".git"), recursive: true);
            using var top = FileSystem.Open(directory, OpenFlags.Directory);
            var root = FileSystem.FindInRoot(top, git.Directory.Length > 0 ? git.Directory : ".", OpenFlags.Directory);
            return root is not null ? new GitClone(directory, root)
                : throw new RefusedException(
                    $"{RemoteSource.Shown(git.Url)} has no directory {git.Directory}", ExitCode.Usage);
        }
        catch
        {
            Directory.Delete(directory, recursive: true);
            throw;
        }
    }

    /// <exception cref="RefusedException">The repository has no such file.</exception>
    public DockerfileSource Dockerfile(string? named)
    {
        string[] names = named is null ? ["Dockerfile", "dockerfile", "Containerfile"] : [named];
        var name = names.FirstOrDefault(n => ReadText(n) is not null)
            ?? throw new RefusedException($"the repository has no {named ?? "Dockerfile"}", ExitCode.Usage);
        return new DockerfileSource(name, ReadText(name)!, ReadText(name + ".dockerignore"));
    }

    /// <summary>Returns the text of a file, or null if it does not exist. A symbolic link cannot lead to a file outside
    /// of the repository.</summary>
    public string? ReadText(string path)
    {
        if (FileSystem.FindInRoot(_root, path, OpenFlags.ReadOnly | OpenFlags.NonBlocking) is not { } file)
            return null;
        using (file)
        {
            if (FileSystem.Status(file).Kind != FileKind.Regular)
                return null;
            using var stream = new FileStream(file, FileAccess.Read, bufferSize: 0);
            return DockerfileSource.Read(stream, path);
        }
    }

    public ContextSource Read(IgnoreRules rules) =>
        DirectoryContext.Read(_root, rules, WantedPaths.All, DigestCache.Open(null, "", TimeProvider.System));

    /// <summary>Removes the password of the address from the settings of the repository and of its submodules.
    /// Otherwise it would get into the image.</summary>
    public static void RemoveLogin(string gitDirectory, string url)
    {
        var secretLength = url.Length - RemoteSource.WithoutLogin(url).Length;
        if (secretLength == 0)
            return;
        var scheme = url[..(url.IndexOf("://", StringComparison.Ordinal) + 3)];
        var login = url[..(scheme.Length + secretLength)];
        foreach (var file in Directory.GetFiles(gitDirectory, "config", SearchOption.AllDirectories))
            File.WriteAllText(file, File.ReadAllText(file).Replace(login, scheme, StringComparison.Ordinal));
    }

    public void Dispose()
    {
        _root.Dispose();
        if (Directory.Exists(_directory))
            Directory.Delete(_directory, recursive: true);
    }

    private static async Task FetchAsync(string directory, string url, string reference, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(s_patience, cancellation);
        try
        {
            await RunAsync(directory, limit.Token, "init", "--quiet");
            await RunAsync(directory, limit.Token, "remote", "add", "--", "origin", url);
            var error = await TryAsync(
                directory, limit.Token, "fetch", "--quiet", "--depth=1", "--no-tags", "--", "origin", reference);
            // A plain web server without git's smart HTTP protocol supports no shallow fetch. So fetch the whole
            // history.
            if (error?.Contains("shallow", StringComparison.Ordinal) == true)
                error = await TryAsync(
                    directory, limit.Token, "fetch", "--quiet", "--no-tags", "--", "origin", reference);
            // Some servers refuse to send a single commit by its digest. For these, fetch all branches and then check
            // out the commit.
            if (error is null)
                await RunAsync(directory, limit.Token, "checkout", "--quiet", "--detach", "FETCH_HEAD");
            else if (reference.Length is < 7 or > 64 || !reference.All(char.IsAsciiHexDigit))
                throw new RefusedException(error);
            else
            {
                await RunAsync(directory, limit.Token, "fetch", "--quiet", "--tags", "--", "origin",
                    "+refs/heads/*:refs/remotes/origin/*");
                await RunAsync(directory, limit.Token, "checkout", "--quiet", "--detach", reference);
            }
            if (File.Exists(Path.Combine(directory, ".gitmodules")))
                await RunAsync(directory, limit.Token, "submodule", "--quiet", "update", "--init", "--recursive",
                    "--depth=1", "--checkout");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new RefusedException(
                $"git did not finish the download of {RemoteSource.Shown(url)} within {s_patience.TotalMinutes:0} min");
        }
    }

    private static async Task CheckCommitAsync(string directory, string expected, CancellationToken cancellation)
    {
        if (expected.Length == 0)
            return;
        var (_, output) = await StartAsync(directory, cancellation, "rev-parse", "HEAD");
        if (!output.Trim().StartsWith(expected, StringComparison.OrdinalIgnoreCase))
            throw new RefusedException(
                $"the repository is at commit {output.Trim()}, but the option --checksum expects {expected}");
    }

    private static async Task RunAsync(string directory, CancellationToken cancellation, params string[] arguments)
    {
        if (await TryAsync(directory, cancellation, arguments) is { } error)
            throw new RefusedException(error);
    }

    /// <returns>The error; null after a success.</returns>
    private static async Task<string?> TryAsync(
        string directory, CancellationToken cancellation, params string[] arguments)
    {
        var (exitCode, output) = await StartAsync(directory, cancellation, arguments);
        return exitCode == 0 ? null : $"git {arguments[0]} failed: {Text.OneLine(output.Trim())}";
    }

    private static async Task<(int ExitCode, string Output)> StartAsync(
        string directory, CancellationToken cancellation, params string[] arguments)
    {
        var git = new OutsideProgram(
            "git", ["-c", "core.hooksPath=/dev/null", "-c", "core.fsmonitor=false", .. arguments])
        {
            WorkingDirectory = directory,
            Variables = new Dictionary<string, string?>
            {
                ["GIT_TERMINAL_PROMPT"] = "0",
                ["GIT_ALLOW_PROTOCOL"] = "git:http:https:ssh",
                ["GIT_SSH_COMMAND"] = Environment.GetEnvironmentVariable("GIT_SSH_COMMAND") ?? "ssh -oBatchMode=yes",
                ["GIT_DIR"] = null, ["GIT_WORK_TREE"] = null, ["GIT_INDEX_FILE"] = null,
            },
        };
        try
        {
            var result = await git.TryRunAsync(s_patience, cancellation);
            var output = result.Text + result.Errors;
            return (result.ExitCode, output.Length > OutputCharsMax ? output[^OutputCharsMax..] : output);
        }
        catch (ProgramException e)
        {
            throw new RefusedException(e.Fault == ProgramFault.NotStarted
                ? "a context from git needs the program git, which is not installed" : e.Message);
        }
    }
}
