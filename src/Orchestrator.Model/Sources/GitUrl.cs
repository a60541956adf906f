using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Model.Sources;

/// <summary>The address of a repository. No part of it can pass for an option of git or ssh.</summary>
/// <param name="Scheme">"ssh", "https" or "http".</param>
/// <param name="Host">The name or address in lower case. An IPv6 address has brackets.</param>
/// <param name="Port">The port, or 0 for that of the scheme.</param>
/// <param name="Path">Such as "acme/shop", without slashes at its ends and without ".git".</param>
public sealed partial record GitUrl(string Scheme, string Host, int Port, string Path)
{
    public const string Accepted =
        "https://HOST/PATH, ssh://USER@HOST[:PORT]/PATH or USER@HOST:PATH, without a password";

    private const int LengthMost = 500;

    public bool IsSsh => Scheme == "ssh";

    /// <summary>The last part of the path, such as "shop".</summary>
    public string Repository => Path[(Path.LastIndexOf('/') + 1)..];

    /// <summary>True for Azure DevOps, which takes no other kind of key.</summary>
    public bool NeedsRsa => Host is "ssh.dev.azure.com" or "vs-ssh.visualstudio.com";

    /// <summary>Removes the name that Azure DevOps and Bitbucket put into their HTTPS addresses. Any other name may be
    /// a token, so it stays, and the address is refused.</summary>
    public static string WithoutUser(string text) => ShownUser().Replace(text, "");

    /// <summary>Returns null if the text is no such address.</summary>
    public static GitUrl? Parse(string text)
    {
        if (text.Length > LengthMost || Forms().Match(text) is not { Success: true, Groups: var parts })
            return null;
        var port = parts["port"].Success ? int.Parse(parts["port"].Value, CultureInfo.InvariantCulture) : 0;
        var path = parts["path"].Value.Trim('/');
        path = path.EndsWith(".git", StringComparison.Ordinal) ? path[..^4] : path;
        if (port > ushort.MaxValue || path.Split('/').Any(part => part is "" or "." or ".." or ['-', ..]))
            return null;
        var scheme = parts["scheme"].Success ? parts["scheme"].Value : "ssh";
        return new GitUrl(scheme, parts["host"].Value.ToLowerInvariant(), port, path);
    }

    private const string UserForm = @"[A-Za-z0-9_][A-Za-z0-9._-]*@";
    private const string HostForm = @"(?<host>[A-Za-z0-9][A-Za-z0-9._-]*|\[[0-9A-Fa-f:.]+\])";

    [GeneratedRegex(
        $@"^(?:(?:(?<scheme>https?)://|(?<scheme>ssh)://(?:{UserForm})?){HostForm}(?::(?<port>[1-9][0-9]{{0,4}}))?/"
        + $@"|{UserForm}{HostForm}:)(?<path>(?:[A-Za-z0-9._~+/-]|%20)+)\z")]
    private static partial Regex Forms();

    [GeneratedRegex(@"(?<=^https://)(?:([\w-]{1,50})@(?=dev\.azure\.com/\1/)|[\w.-]{1,30}@(?=bitbucket\.org/))")]
    private static partial Regex ShownUser();
}
