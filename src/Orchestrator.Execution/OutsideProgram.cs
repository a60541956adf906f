using System.ComponentModel;
using System.Diagnostics;

namespace Orchestrator.Execution;

/// <summary>A program of this machine, with all that its start needs. No shell reads the arguments.</summary>
/// <param name="Name">A path, or a name that is searched in $PATH.</param>
/// <param name="Arguments">They must not contain secrets, because all users of the machine can read them.</param>
public sealed record OutsideProgram(string Name, params IReadOnlyList<string> Arguments)
{
    /// <summary>Changes of this process's variables. Null removes a variable.</summary>
    public IEnumerable<KeyValuePair<string, string?>> Variables { get; init; } = [];

    public string WorkingDirectory { get; init; } = "";

    public ProgramPipes Pipes { get; init; } = ProgramPipes.All;

    public ReadOnlyMemory<byte> Input { get; init; }

    /// <summary>A program that prints more is killed, because a part of an answer could mislead its reader.</summary>
    public int MaxOutputBytes { get; init; } = 16 << 20;

    /// <summary>Runs the program to its end, and returns its output.</summary>
    /// <exception cref="ProgramException">It has not ended with exit code 0.</exception>
    public async Task<string> RunAsync(TimeSpan timeout, CancellationToken stop = default)
    {
        var result = await TryRunAsync(timeout, stop).ConfigureAwait(false);
        return result.ExitCode == 0 ? result.Text : throw new ProgramException(
            ProgramFault.Failed, $"{Name} failed with exit code {result.ExitCode}: {result.LastWords}");
    }

    /// <summary>Runs the program to its end, for a caller to which more than one exit code has a meaning.</summary>
    /// <exception cref="ProgramException">It has not started, or was killed at a limit.</exception>
    public async Task<ProgramResult> TryRunAsync(TimeSpan timeout, CancellationToken stop = default)
    {
        using var limit = new TimeLimit(timeout, stop);
        using var run = new ProgramRun(this, Start());
        try
        {
            return await run.FinishAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (limit.IsExpired)
        {
            throw new ProgramException(ProgramFault.Late, $"{Name} did not end within {limit}");
        }
    }

    /// <inheritdoc cref="RunAsync"/>
    public string Run(TimeSpan timeout) => RunAsync(timeout).GetAwaiter().GetResult();

    /// <inheritdoc cref="TryRunAsync"/>
    public ProgramResult TryRun(TimeSpan timeout) => TryRunAsync(timeout).GetAwaiter().GetResult();

    /// <summary>Starts a program that streams, or that outlives the call. The caller must limit and end it.</summary>
    /// <exception cref="ProgramException">It has not started.</exception>
    public Process Start()
    {
        var start = new ProcessStartInfo(Name, Arguments)
        {
            WorkingDirectory = WorkingDirectory,
            RedirectStandardInput = Pipes.HasFlag(ProgramPipes.Input),
            RedirectStandardOutput = Pipes.HasFlag(ProgramPipes.Output),
            RedirectStandardError = Pipes.HasFlag(ProgramPipes.Errors),
        };
        foreach (var (name, value) in Variables)
            if (value is null)
                start.Environment.Remove(name);
            else
                start.Environment[name] = value;
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            // This has only the words of the system, without the sentence that .NET puts around them.
            var cause = new Win32Exception(e.NativeErrorCode);
            throw new ProgramException(
                ProgramFault.NotStarted, $"{Name} does not start on this machine: {cause.Message}", cause);
        }
    }

    // The text that a record makes of itself would show the variables, which may be secret.
    public override string ToString() => Name;
}
