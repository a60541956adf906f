using System.Security.Cryptography;
using System.Text;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Cli.ProjectFiles;

/// <summary>Finds out which project a directory holds. The cluster gets only digests, so it learns no address.
/// </summary>
internal static class LocalProject
{
    private const int DigestBytes = 12;

    private static readonly TimeSpan GitTimeout = TimeSpan.FromSeconds(2);

    public static ProjectIdentity Identify(string directory)
    {
        var identity = new ProjectIdentity { Directory = DigestOf(Path.TrimEndingDirectorySeparator(directory)) };
        if (!IsInRepository(directory))
            return identity;
        var (place, first, remote) = (
            AskGitAsync(directory, "rev-parse", "--is-shallow-repository", "--show-prefix"),
            AskGitAsync(directory, "rev-list", "--first-parent", "--max-parents=0", "HEAD", "--"),
            AskGitAsync(directory, "config", "--get", "remote.origin.url"));
        Task.WaitAll(place, first, remote);
        if (place.Result.Split('\n') is not [var isShallow, var prefix, ..])
            return identity;
        identity.InRepository = DigestOf($"/{prefix}");
        identity.FirstCommit = DigestOf(isShallow == "false" ? first.Result.Trim() : "");
        identity.Remote = DigestOf(Normalize(remote.Result.Trim()));
        return identity;
    }

    // A person clones by SSH, and a CI job by HTTPS with a token. Both mean one repository.
    private static string Normalize(string url)
    {
        var (hasScheme, rest) = (url.Contains("://", StringComparison.Ordinal), url.Split("://", 2)[^1]);
        var parts = rest[(rest.LastIndexOf('@') + 1)..].Split(hasScheme ? '/' : ':', 2);
        var path = parts is [_, var found] ? found.Trim('/') : "";
        path = path.EndsWith(".git", StringComparison.Ordinal) ? path[..^".git".Length] : path;
        return $"{parts[0].Split(':')[0]}/{path}".TrimEnd('/').ToLowerInvariant();
    }

    public static bool IsInRepository(string? directory) => directory is not null
        && (Path.Exists(Path.Combine(directory, ".git")) || IsInRepository(Path.GetDirectoryName(directory)));

    // Without an answer the directory alone tells the project, so a missing or slow git stops no apply.
    private static async Task<string> AskGitAsync(string directory, params string[] arguments)
    {
        try
        {
            var git = new OutsideProgram("git", arguments) { WorkingDirectory = directory };
            return await git.RunAsync(GitTimeout).ConfigureAwait(false);
        }
        catch (ProgramException)
        {
            return "";
        }
    }

    private static string DigestOf(string text) => text.Length == 0 ? ""
        : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, DigestBytes);
}
