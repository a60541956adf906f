using System.Text;
using System.Text.Json;
using Orchestrator.Execution;
using Orchestrator.Units;

namespace Orchestrator.Oci.Registry;

/// <summary>Asks one of Docker's credential helpers, such as the program docker-credential-pass, for the login to a
/// registry. The login is read from the program's output.</summary>
/// <param name="name">The name of the helper in Docker's config file, such as "pass".</param>
/// <param name="environment">Returns the variables by which the program is searched, such as PATH.</param>
public sealed class CredentialProgram(string name, Func<string, string?> environment)
{
    private const int MaxAnswerBytes = 1 << 16;
    private const string NotFound = "credentials not found";

    /// <summary>The time limit for the answer. It is long, because some helpers ask the user for a passphrase.
    /// </summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The end of the message for a program that is not installed.</summary>
    public string Remedy { get; init; } = "install it, or remove it from docker's config file";

    public string Program => $"docker-credential-{name}";

    public PathRules Paths { get; init; } = SystemRules.Current.Paths;

    public bool IsInstalled => FindPath() is not null;

    /// <summary>Returns the login, or null if the helper has none for this registry.</summary>
    /// <exception cref="CredentialProgramException">The helper is missing or fails.</exception>
    public async Task<RegistryCredentials?> FindAsync(string address, CancellationToken cancellation)
    {
        var result = await AskAsync(address, cancellation);
        var answer = result.Text.Trim();
        if (result.ExitCode == 0)
            return Read(answer);
        return answer.StartsWith(NotFound, StringComparison.OrdinalIgnoreCase) ? null
            : throw new CredentialProgramException(
                $"the program {Program}, which keeps docker's logins, gives none for {address}: "
                + (answer.Length > 0 ? answer : $"it failed with exit code {result.ExitCode}"));
    }

    private async Task<ProgramResult> AskAsync(string address, CancellationToken cancellation)
    {
        var path = FindPath() ?? throw new CredentialProgramException(
            $"the program {Program} keeps the logins, but it is not installed; {Remedy}");
        // The helper shares the standard error, because it may ask the user there.
        var helper = new OutsideProgram(path, "get")
        {
            Pipes = ProgramPipes.Input | ProgramPipes.Output,
            Input = Encoding.UTF8.GetBytes(address),
            MaxOutputBytes = MaxAnswerBytes,
        };
        try
        {
            return await helper.TryRunAsync(Patience, cancellation);
        }
        catch (ProgramException e)
        {
            throw new CredentialProgramException(e.Fault != ProgramFault.Late ? e.Message
                : $"the program {Program}, which keeps docker's logins, did not answer within "
                    + $"{Patience.TotalSeconds:0} s");
        }
    }

    private string? FindPath() =>
        name.AsSpan().ContainsAny('/', '\\') ? null : Paths.PlacesOf(Program, environment).FirstOrDefault(File.Exists);

    private RegistryCredentials Read(string answer)
    {
        try
        {
            using var document = JsonDocument.Parse(answer);
            var username = document.RootElement.GetProperty("Username").GetString()!;
            var secret = document.RootElement.GetProperty("Secret").GetString()!;
            return RegistryCredentials.Of(username, secret);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new CredentialProgramException(
                $"the program {Program}, which keeps docker's logins, gave an answer that is not a login");
        }
    }
}
