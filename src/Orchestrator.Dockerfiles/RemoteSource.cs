using System.Text.RegularExpressions;

namespace Orchestrator.Dockerfiles;

/// <summary>Tells local paths, URLs and git repositories apart, for ADD and for build contexts.</summary>
public static partial class RemoteSource
{
    public static bool IsRemote(string source) => IsGit(source) || IsUrl(source);

    /// <summary>Recognizes `git://`, `ssh://`, `git@host:path` and web addresses that end with `.git`.</summary>
    public static bool IsGit(string source) => Git().IsMatch(source);

    /// <summary>Recognizes a file on a web server.</summary>
    public static bool IsUrl(string source) => Url().IsMatch(source) && !IsGit(source);

    /// <summary>Returns the server of a git repository, or null if the address is malformed.</summary>
    public static (string Host, int Port)? FindGitServer(string source)
    {
        const int sshPort = 22, gitPort = 9418;
        var text = source.StartsWith("git+", StringComparison.Ordinal) ? source[4..] : source;
        var head = text.Split(':')[0];
        if (!Uri.TryCreate(head.Contains('@') ? $"ssh://{head}" : text, UriKind.Absolute, out var url))
            return null;
        var usualPort = url.Scheme == "git" ? gitPort : sshPort;
        return (url.IdnHost, url.Port > 0 ? url.Port : usualPort);
    }

    /// <summary>Returns a web address for messages. It lacks the login before the host, and the part after "?", which
    /// can have a signature.</summary>
    public static string Shown(string url) => WithoutLogin(url).Split('?')[0];

    /// <summary>Removes a name and a password before the host of a web address.</summary>
    public static string WithoutLogin(string url) => Login().Replace(url, "${scheme}");

    [GeneratedRegex(
        @"^(git://.|ssh://.|git\+(https?|ssh)://.|[A-Za-z0-9_.-]+@[A-Za-z0-9.-]+:[^/]"
        + @"|https?://[^?#]+\.git([#?].*)?\z)")]
    private static partial Regex Git();

    [GeneratedRegex(@"^(?<scheme>(git\+)?https?://)[^/?#]*@")]
    private static partial Regex Login();

    [GeneratedRegex("^https?://.")]
    private static partial Regex Url();
}
