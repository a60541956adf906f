using Orchestrator.Cli.Calls;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Units;

namespace Orchestrator.Cli.Registries;

/// <summary>Finds the logins that `docker login` has saved for this user, in its config file or with a credential
/// helper.</summary>
/// <param name="environment">Returns the value of an environment variable, or null if it is not set.</param>
/// <param name="warn">Shows a warning to the user.</param>
internal sealed class DockerCredentials(Func<string, string?> environment, Action<string> warn)
{
    private const int ConfigBytesMax = 4 << 20;

    public PathRules Paths { get; init; } = SystemRules.Current.Paths;

    public static DockerCredentials Of(Session session) =>
        new DockerCredentials(Environment.GetEnvironmentVariable, session.WarnOnce);

    /// <summary>Returns the user's login for the registry, or null if there is none.</summary>
    /// <param name="registry">The name, as in <see cref="ImageReference.Registry"/>.</param>
    /// <param name="cancellation">Ends a credential helper.</param>
    /// <exception cref="RefusedException">The file is malformed, or a helper fails.</exception>
    public async ValueTask<RegistryCredentials?> FindAsync(string registry, CancellationToken cancellation)
    {
        var address = DockerConfig.AddressOf(registry);
        // CI systems provide logins in a variable, which has precedence over the file.
        if (environment("DOCKER_AUTH_CONFIG") is { Length: > 0 } text
            && DockerConfig.Parse(text, "$DOCKER_AUTH_CONFIG").Find(address) is { } given)
            return given;
        if (Read(ConfigPath()) is not { } config)
            return null;
        var kept = config.HelperFor(address) is { } helper ? await AskAsync(helper, address, cancellation) : null;
        return kept ?? config.Find(address);
    }

    private async Task<RegistryCredentials?> AskAsync(string helper, string address, CancellationToken cancellation)
    {
        var program = new CredentialProgram(helper, environment) { Paths = Paths };
        // Public images need no login, so a config file that has outlived its helper must not stop a build.
        if (!program.IsInstalled)
        {
            warn($"the program {program.Program} keeps the logins, but it is not installed, so orc goes on without "
                + $"them; {program.Remedy}");
            return null;
        }
        try
        {
            return await program.FindAsync(address, cancellation);
        }
        catch (CredentialProgramException e)
        {
            throw new RefusedException(Text.OneLine(e.Message));
        }
    }

    private string ConfigPath() => environment("DOCKER_CONFIG") is { Length: > 0 } directory
        ? Path.Combine(directory, "config.json")
        : Path.Combine(Paths.FindHome(environment) ?? "/root", ".docker", "config.json");

    private static DockerConfig? Read(string path)
    {
        var file = new FileInfo(path);
        if (!file.Exists)
            return null;
        if (file.Length > ConfigBytesMax)
            throw new RefusedException(
                $"{path} is too large ({file.Length} bytes, and at most {ConfigBytesMax} are read), so no login can be "
                + "read from it");
        try
        {
            return DockerConfig.Parse(File.ReadAllText(path), path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new RefusedException($"the logins of docker cannot be read: {e.Message}");
        }
    }
}
