using System.Runtime.InteropServices;
using Orchestrator.Linux.Confining;
using Orchestrator.Model;

namespace Orchestrator.Agent.Sources;

/// <summary>Finds the programs for sources, and the files of the system that they need. It looks at each call, so a
/// program works as soon as it is installed.</summary>
internal sealed class NodePrograms(SourceOptions options)
{
    private static readonly string s_triplet =
        RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "aarch64-linux-gnu" : "x86_64-linux-gnu";

    public string Git => Find("git", options.SystemPath, "run `apt install git` or `dnf install git-core` there");

    public string Ssh => FindSsh("ssh");

    public string KeyScan => FindSsh("ssh-keyscan");

    public string Sops => Find(
        "sops", [.. options.OwnPath, .. options.SystemPath],
        "install it there as /usr/local/bin/sops, from https://github.com/getsops/sops/releases");

    public string Orc => Find("orc", [options.OrcDirectory], "install it there beside orcd, from the same release");

    /// <summary>The directories of the loader and of the system's libraries.</summary>
    public static IEnumerable<SharedPath> Libraries => Existing(
        "/lib64", "/usr/lib64", $"/lib/{s_triplet}", $"/usr/lib/{s_triplet}", "/lib/ld-linux-aarch64.so.1");

    public static IEnumerable<SharedPath> Programs => Existing(
        "/bin", "/lib", "/lib64", "/usr/bin", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/local/bin",
        "/usr/local/lib", "/usr/local/libexec", "/etc/ld.so.cache");

    public static IEnumerable<SharedPath> NameResolution => Existing("/etc/resolv.conf", "/etc/hosts", "/etc/gai.conf");

    /// <summary>The places in which distributions keep their CAs and their rules for TLS. None has private keys.
    /// </summary>
    public static IEnumerable<SharedPath> Certificates => Existing(
        "/etc/ssl/certs", "/etc/ssl/cert.pem", "/etc/ssl/ca-bundle.pem", "/etc/pki/tls/certs", "/etc/pki/tls/cert.pem",
        "/etc/pki/ca-trust", "/etc/ca-certificates", "/etc/crypto-policies", "/var/lib/ca-certificates",
        "/usr/share/ca-certificates", "/usr/local/share/ca-certificates", "/usr/share/crypto-policies");

    private static IEnumerable<SharedPath> Existing(params string[] paths) =>
        paths.Where(path => Directory.Exists(path) || IsFile(path)).Select(path => new SharedPath(path, path));

    // File.Exists is also true for a link to nothing.
    private static bool IsFile(string path) =>
        File.Exists(path) && (File.ResolveLinkTarget(path, returnFinalTarget: true)?.Exists ?? true);

    private string FindSsh(string name) => Find(
        name, options.SystemPath, "run `apt install openssh-client` or `dnf install openssh-clients` there");

    private string Find(string name, IReadOnlyList<string> directories, string remedy) =>
        directories.Select(directory => Path.Combine(directory, name)).FirstOrDefault(IsFile)
        ?? throw new GitProblemException(
            GitProblemKind.NoProgram, $"node {options.Hostname} lacks the program {name}; {remedy}", name);
}
