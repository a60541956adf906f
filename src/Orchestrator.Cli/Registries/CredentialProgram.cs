using System.Diagnostics;
using System.Text.Json;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Cli.Registries;

/// <summary>Asks one of Docker's credential helpers, such as the program docker-credential-pass, for the login to a
/// registry. The login is read from the program's output.</summary>
/// <param name="name">The name of the helper in Docker's config file, such as "pass".</param>
/// <param name="searchPath">The directories in which the program is searched, as in $PATH.</param>
internal sealed class CredentialProgram(string name, string? searchPath)
{
    // The time limit for the helper's answer. It is long, because some helpers ask the user for a passphrase.
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    private const int AnswerCharsMax = 1 << 16;
    private const string NotFound = "credentials not found";

    private string Program => $"docker-credential-{name}";

    /// <summary>Returns the login, or null if the helper has none for this registry.</summary>
    /// <exception cref="RefusedException">The helper is missing or fails.</exception>
    public async Task<RegistryCredentials?> FindAsync(string address, CancellationToken cancellation)
    {
        using var helper = Start();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_patience);
        try
        {
            var answer = await AskAsync(helper, address, limit.Token);
            if (helper.ExitCode == 0)
                return Read(answer);
            return answer.StartsWith(NotFound, StringComparison.OrdinalIgnoreCase) ? null
                : throw new RefusedException(
                    $"the program {Program}, which keeps docker's logins, gives none for {address}: "
                    + (answer.Length > 0 ? Text.OneLine(answer) : $"it failed with exit code {helper.ExitCode}"));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new RefusedException(
                $"the program {Program}, which keeps docker's logins, did not answer within "
                + $"{s_patience.TotalMinutes:0} min");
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
        return path is null
            ? throw new RefusedException(
                $"docker's config file says that the program {Program} keeps the logins, but it is not installed; "
                + "install it, or remove it from that file")
            : Process.Start(
                new ProcessStartInfo(path, ["get"]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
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
            return username == "<token>" ? new RegistryCredentials("", "") { IdentityToken = secret }
                : new RegistryCredentials(username, secret);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new RefusedException(
                $"the program {Program}, which keeps docker's logins, gave an answer that is not a login");
        }
    }
}
