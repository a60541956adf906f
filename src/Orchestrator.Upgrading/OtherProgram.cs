using System.ComponentModel;
using System.Diagnostics;

namespace Orchestrator.Upgrading;

/// <summary>Runs short programs of this machine, such as systemctl.</summary>
public static class OtherProgram
{
    /// <summary>Runs a program until it ends, and returns its output.</summary>
    /// <exception cref="UpgradeException">The program does not start, fails, or does not end in time.</exception>
    public static Task<string> RunAsync(
        TimeSpan limit, string program, IEnumerable<string> arguments, CancellationToken cancellation = default) =>
        RunAsync(limit, program, arguments, ReadOnlyMemory<byte>.Empty, cancellation);

    public static async Task<string> RunAsync(
        TimeSpan limit, string program, IEnumerable<string> arguments, ReadOnlyMemory<byte> input,
        CancellationToken cancellation)
    {
        using var process = Start(program, arguments);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(limit);
        var output = process.StandardOutput.ReadToEndAsync(late.Token);
        var errors = process.StandardError.ReadToEndAsync(late.Token);
        try
        {
            await WriteAsync(process, input, late.Token);
            await process.WaitForExitAsync(late.Token);
            return process.ExitCode == 0 ? await output : throw new UpgradeException(
                $"{program} failed with exit code {process.ExitCode}: {LastLine(await errors + await output)}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new UpgradeException($"{program} did not end within {limit.TotalSeconds:0} s");
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }

    private static async Task WriteAsync(Process process, ReadOnlyMemory<byte> input, CancellationToken cancellation)
    {
        try
        {
            await process.StandardInput.BaseStream.WriteAsync(input, cancellation);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program has ended without reading all of its input. This is no error by itself, because its exit code
            // tells whether it has failed.
        }
    }

    private static Process Start(string program, IEnumerable<string> arguments)
    {
        try
        {
            return Process.Start(new ProcessStartInfo(program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["DEBIAN_FRONTEND"] = "noninteractive", ["ORCHESTRATOR_UPGRADE"] = "1" },
            })!;
        }
        catch (Win32Exception e)
        {
            throw new UpgradeException($"{program} does not start on this machine: {e.Message}");
        }
    }

    private static string LastLine(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .LastOrDefault("no output");
}
