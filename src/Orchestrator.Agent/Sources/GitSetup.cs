using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Outside;
using Isolation = Orchestrator.Linux.Confining.Isolation;

namespace Orchestrator.Agent.Sources;

/// <summary>Makes the settings of git and ssh for a source. They are files that only the sandbox has, so no secret is
/// in an argument or a variable.</summary>
internal sealed class GitSetup(GitRemote remote, GitUrl url, EnvironmentProxy proxy)
{
    public const string Home = "/run/orc", Repository = "/run/orc/repository";

    // Each known forge accepts this name with a token, and GitHub's apps need it.
    private const string UsualUser = "x-access-token";

    private const string Offline =
        """
        [core]
        hooksPath = /dev/null
        fsmonitor = false
        bigFileThreshold = 16m
        [protocol]
        allow = never
        version = 2
        [gc]
        auto = 0
        [maintenance]
        auto = false
        [fetch]
        unpackLimit = 1
        [pack]
        threads = 2

        """;

    // The default key exchange of ssh needs much more processor time than all the rest of a poll.
    private const string Ssh =
        $"""
        BatchMode yes
        PreferredAuthentications publickey
        IdentityFile {Home}/key
        IdentitiesOnly yes
        IdentityAgent none
        HostKeyAlias forge
        UserKnownHostsFile {Home}/known_hosts
        GlobalKnownHostsFile /dev/null
        StrictHostKeyChecking yes
        UpdateHostKeys no
        CheckHostIP no
        KexAlgorithms ^ecdh-sha2-nistp256,curve25519-sha256,curve25519-sha256@libssh.org
        ConnectTimeout 20
        ServerAliveInterval 20

        """;

    public string Token => remote.Secrets?.Token ?? "";

    /// <summary>The user and the token as they are in a request.</summary>
    public string Login => Convert.ToBase64String(Encoding.UTF8.GetBytes(
        $"{(remote.Settings.User.Length > 0 ? remote.Settings.User : UsualUser)}:{Token}"));

    /// <summary>Returns the login for requests, or null if the source has no token.</summary>
    /// <exception cref="GitProblemException">The token would travel without TLS.</exception>
    public string? FindLogin()
    {
        if (Token.Length == 0)
            return null;
        return url.Scheme == "https" || remote.Settings.AllowsHttp ? Login : throw new GitProblemException(
            GitProblemKind.Denied,
            $"the token is not sent to {url.Host} without TLS; use an address with https://, or --allow-http");
    }

    public static Isolation WithoutNetwork() => new Isolation
    {
        Paths = [.. NodePrograms.Programs],
        Files = new Dictionary<string, string> { [$"{Home}/.gitconfig"] = Offline },
    };

    public static Isolation WithoutSecrets() => new Isolation
    {
        HasNetwork = true,
        Paths = [.. NodePrograms.Programs, .. NodePrograms.NameResolution],
        Files = new Dictionary<string, string>
        {
            // The program ssh refuses to run for a user without a name.
            ["/etc/passwd"] = $"git:x:{Sandbox.User}:{Sandbox.User}::{Home}:/bin/sh\n",
            ["/etc/nsswitch.conf"] = "passwd: files\nhosts: files dns\n",
        },
    };

    /// <param name="address">A repository on the source's server. It gets the name "origin".</param>
    /// <exception cref="GitProblemException">The token would travel without TLS.</exception>
    public Isolation For(string address)
    {
        var basis = WithoutSecrets();
        var files = new Dictionary<string, string>(basis.Files)
        {
            [$"{Home}/.gitconfig"] = $"{Offline}[protocol \"{url.Scheme}\"]\nallow = always\n"
                + $"[remote \"origin\"]\nurl = \"{address}\"\n{(url.IsSsh ? "" : Http(new Uri(address)))}",
        };
        if (url.IsSsh)
        {
            files[$"{Home}/.ssh/config"] = Ssh;
            files[$"{Home}/key"] = remote.Secrets?.DeployKeyPem.TrimEnd() + "\n";
            files[$"{Home}/known_hosts"] = string.Concat(remote.HostKeys.Select(key => $"forge {key}\n"));
        }
        else if (remote.Settings.RootPem.Length > 0)
            files[$"{Home}/ca.pem"] = remote.Settings.RootPem;
        var usesSystem = url.Scheme == "https" && remote.Settings.RootPem.Length == 0;
        return basis with { Files = files, Paths = [.. basis.Paths, .. usesSystem ? NodePrograms.Certificates : []] };
    }

    // Git would send the header with the token to the target of a redirect, so it follows none.
    private string Http(Uri address) => "[http]\nfollowRedirects = false\nlowSpeedLimit = 1\nlowSpeedTime = 60\n"
        + (FindLogin() is { } login ? $"extraHeader = Authorization: Basic {login}\n" : "")
        + (remote.Settings.RootPem.Length > 0 ? $"sslCAInfo = {Home}/ca.pem\nsslCAPath = {Home}\n" : "")
        + Proxy(address);

    private string Proxy(Uri address)
    {
        if (proxy.GetProxy(address) is not { } via)
            return "";
        var login = proxy.Credentials?.GetCredential(via, "Basic") is { } user
            ? $"{Uri.EscapeDataString(user.UserName)}:{Uri.EscapeDataString(user.Password)}@" : "";
        return $"proxy = \"{via.Scheme}://{login}{via.Host}:{via.Port}\"\n";
    }
}
