using System.Text;
using Orchestrator.Cli.Contexts;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Cli.Setup;

/// <summary>
/// Runs scripts on another machine through the user's <c>ssh</c>, so that its keys, aliases and jump hosts work.
/// Scripts are texts of this program, and get the user's values only on their standard input.
/// </summary>
/// <param name="destination">USER@HOST, or anything else that ssh accepts.</param>
/// <param name="progress">Receives the standard error, except for the errors of orcd and ssh.</param>
internal sealed class SshMachine(string destination, Action<string> progress)
{
    private const int SshFailed = 255, OutputMost = 1 << 20, ShownMost = 300;
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(30);

    public string Destination => destination;

    /// <summary>True if scripts need sudo, because the user is not root.</summary>
    public bool UsesSudo { get; set; }

    /// <summary>The password that sudo gets on its standard input, or null if it needs none.</summary>
    public string? SudoPassword { get; set; }

    /// <summary>Returns the host name or address to which ssh connects.</summary>
    public async Task<string?> FindHostAsync(CancellationToken cancellation) =>
        (await RunAsync(["-G", "--", destination], [], cancellation)).Split('\n')
        .Select(line => line.Trim().Split(' ')).FirstOrDefault(words => words is ["hostname", _])?[1];

    /// <summary>Returns the standard output of a script.</summary>
    /// <param name="script">Has no ', ! or \, because the login shell reads it first and may be of any kind.</param>
    /// <param name="input">The parts of the standard input.</param>
    /// <exception cref="RefusedException">The machine cannot be reached, or the script has failed.</exception>
    public Task<string> RunScriptAsync(string script, IReadOnlyList<Stream> input, CancellationToken cancellation)
    {
        // A shell that waits for its last program can say that it has died. Otherwise ssh reports a fault of its own.
        var shell = $"sh -c '{script.ReplaceLineEndings(" ").TrimEnd(' ', ';')}; exit $?'";
        if (SudoPassword is null)
            return RunAsync(["--", destination, UsesSudo ? $"sudo -n {shell}" : shell], input, cancellation);
        // With -k, sudo always reads the password, so the script never gets it as its input.
        var password = new MemoryStream(Encoding.UTF8.GetBytes($"{SudoPassword}\n"));
        return RunAsync(["--", destination, $"sudo -S -k -p '' {shell}"], [password, .. input], cancellation);
    }

    private async Task<string> RunAsync(string[] arguments, IReadOnlyList<Stream> input, CancellationToken cancellation)
    {
        using var ssh = SshProgram.Start(arguments);
        using var late = new TimeLimit(s_limit, cancellation);
        try
        {
            var (output, error) = (ReadOutputAsync(ssh.StandardOutput), ReadErrorsAsync(ssh.StandardError));
            await SendAsync(input, ssh.StandardInput.BaseStream, late.Token);
            await ssh.WaitForExitAsync(late.Token);
            var reason = await error.WaitAsync(late.Token);
            var said = await output.WaitAsync(late.Token);
            return ssh.ExitCode == 0 ? said : throw Failure(ssh.ExitCode, reason, said);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new RefusedException($"{destination} has not finished within {s_limit.TotalMinutes:0} minutes");
        }
        finally
        {
            if (!ssh.HasExited)
                ssh.Kill();
        }
    }

    internal RefusedException Failure(int exitCode, string? reason, string output)
    {
        if (exitCode == SshFailed)
            return new RefusedException(
                $"ssh cannot reach {destination}: {reason ?? "try ssh itself"}", ExitCode.Unreachable);
        // Cloud images tell root on the standard output which user must log in instead.
        var last = output.Split('\n', StringSplitOptions.TrimEntries).LastOrDefault(line => line.Length > 0);
        var words = last is null ? "" : $", and says: {ShortText.Line(Text.OneLine(last), ShownMost)}";
        return new RefusedException(
            $"{destination}: {reason ?? $"a command there has failed with exit code {exitCode}{words}"}");
    }

    private static async Task SendAsync(IReadOnlyList<Stream> input, Stream ssh, CancellationToken cancellation)
    {
        try
        {
            await using (ssh)
                foreach (var part in input)
                    await part.CopyToAsync(ssh, cancellation);
        }
        catch (IOException)
        {
            // The exit code of ssh says why it has stopped reading.
        }
    }

    private static async Task<string> ReadOutputAsync(StreamReader output)
    {
        var text = new char[OutputMost];
        var length = await output.ReadBlockAsync(text);
        await output.BaseStream.CopyToAsync(Stream.Null);
        return new(text, 0, length);
    }

    /// <returns>The error of orcd or ssh, or null.</returns>
    private async Task<string?> ReadErrorsAsync(StreamReader errors)
    {
        string? last = null;
        while (await errors.ReadLineAsync() is { } line)
        {
            var text = Text.OneLine(line.Trim());
            if (text.Split(": ", 2) is ["orcd" or "ssh", var error])
                last = error;
            else if (text.Length > 0)
                progress(text);
        }
        return last;
    }
}
