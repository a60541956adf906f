using System.Text.RegularExpressions;

namespace Orchestrator.Cli.ProjectFiles;

/// <summary>A repository within a project may be a service's data, so it is sent. Its logins must not be.</summary>
internal static partial class GitLogins
{
    /// <exception cref="IOException">The file has the settings of a repository, and a login is among them.</exception>
    public static void Refuse(FileSystemInfo file)
    {
        if (file is FileInfo { Name: "config", LinkTarget: null, Length: > 0 }
            && file.FullName.Split(Path.DirectorySeparatorChar).Contains(".git")
            && File.ReadLines(file.FullName).Any(Login().IsMatch))
            throw new IOException($"{file.FullName} has a login for Git; move it to a credential helper");
    }

    [GeneratedRegex(@"extraheader\s*=\s*""?authorization|https?://([^/@:\s]*:|[^/@:\s]{30})[^/@\s]*@",
        RegexOptions.IgnoreCase, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Login();
}
