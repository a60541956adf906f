using Xunit;

namespace Orchestrator.Testing;

/// <summary>The programs that <c>scripts/conda.sh</c> installs. A test that asks for a missing one is skipped.
/// </summary>
public static class CondaPrograms
{
    public static string Gitea => Find("gitea", "gitea");

    /// <summary>It is a single file, so a test can copy it for a user who cannot read the clone.</summary>
    public static string Sops => Find("go-sops", "sops");

    public static string Vault => Find("vault", "vault", "vault");

    private static bool HasMicromamba => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Any(directory => File.Exists(Path.Combine(directory, "micromamba")));

    // The gate accepts only the skip on a machine that cannot install the program.
    private static string Find(string package, string program, string group = "git")
    {
        var path = Path.Combine(SourceTree.Root, ".cache", package, "bin", program);
        if (!File.Exists(path))
            Assert.Skip(HasMicromamba ? $"needs {program} from conda-forge: scripts/conda.sh {group}"
                : $"this machine has no micromamba, which installs {program}");
        return path;
    }
}
