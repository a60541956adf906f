using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;

namespace Orchestrator.Oci.Registry;

/// <summary>Asks one of Docker's credential helpers, such as the program docker-credential-pass, for the login to a
/// registry. The login is read from the program's output.</summary>
/// <param name="name">The name of the helper in Docker's config file, such as "pass".</param>
/// <param name="searchPath">The directories in which the program is searched, as in $PATH.</param>
public sealed class CredentialProgram(string name, string? searchPath)
{
    private const int AnswerCharsMax = 1 << 16;
    private const string NotFound = "credentials not found";

    /// <summary>The time limit for the answer. It is long, because some helpers ask the user for a passphrase.
    /// </summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The end of the message for a program that is not installed.</summary>
    public string Remedy { get; init; } = "install it, or remove it from docker's config file";

    public string Program => $"docker-credential-{name}";

    /// <summary>Returns the login, or null if the helper has none for this registry.</summary>
    /// <exception cref="CredentialProgramException">The helper is missing or fails.</exception>
    public async Task<RegistryCredentials?> FindAsync(string address, CancellationToken cancellation)
    {
        using var helper = Start();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        try
        {
            var answer = await AskAsync(helper, address, limit.Token);
            if (helper.ExitCode == 0)
                return Read(answer);
            return answer.StartsWith(NotFound, StringComparison.OrdinalIgnoreCase) ? null
                : throw new CredentialProgramException(
                    $"the program {Program}, which keeps docker's logins, gives none for {address}: "
                    + (answer.Length > 0 ? answer : $"it failed with exit code {helper.ExitCode}"));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new CredentialProgramException(
                $"the program {Program}, which keeps docker's logins, did not answer within "
                + $"{Patience.TotalSeconds:0} s");
        }
        finally
        {
            if (!helper.HasExited)
                helper.Kill(entireProcessTree: true);
        }
    }

    private Process Start()
    {
        var path = name.Contains('/', StringComparison.Ordinal) ? null
            : (searchPath ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries)
                .Select(d => Path.Combine(d, Program)).FirstOrDefault(File.Exists);
        if (path is null)
            throw new CredentialProgramException(
                $"the program {Program} keeps the logins, but it is not installed; {Remedy}");
        try
        {
            return Process.Start(
                new ProcessStartInfo(path, ["get"]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        }
        catch (Win32Exception e)
        {
            throw new CredentialProgramException($"the program {path} cannot be started: {e.Message}");
        }
    }

    private static async Task<string> AskAsync(Process helper, string address, CancellationToken cancellation)
    {
        try
        {
            await helper.StandardInput.WriteAsync(address.AsMemory(), cancellation);
            helper.StandardInput.Close();
        }
        catch (IOException)
        {
            // The helper ended before it had read the registry's name. Ignore this error, because the helper's output
            // explains the reason.
        }
        var answer = new char[AnswerCharsMax];
        var length = await helper.StandardOutput.ReadBlockAsync(answer, cancellation);
        helper.StandardOutput.Close();
        await helper.WaitForExitAsync(cancellation);
        return new string(answer, 0, length).Trim();
    }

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
