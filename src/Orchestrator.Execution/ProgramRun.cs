using System.Diagnostics;
using System.Text;

namespace Orchestrator.Execution;

/// <summary>Serves the pipes of a running program at the same time, so that it never waits for a full one. Disposing
/// it kills the program with its children, unless it has ended.</summary>
internal sealed class ProgramRun(OutsideProgram program, Process process) : IDisposable
{
    private const int MaxErrorBytes = 64 << 10, PieceBytes = 16 << 10;

    private static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(5);

    private readonly Stream _input = Has(program, ProgramPipes.Input) ? process.StandardInput.BaseStream : Stream.Null;
    private readonly Stream _output =
        Has(program, ProgramPipes.Output) ? process.StandardOutput.BaseStream : Stream.Null;
    private readonly Stream _errors =
        Has(program, ProgramPipes.Errors) ? process.StandardError.BaseStream : Stream.Null;

    public async Task<ProgramResult> FinishAsync(CancellationToken stop)
    {
        var (writing, errors) = (WriteInputAsync(stop), ReadErrorsAsync(stop));
        var output = await ReadOutputAsync(stop).ConfigureAwait(false);
        await Task.WhenAll(writing, errors, process.WaitForExitAsync(stop)).ConfigureAwait(false);
        return new ProgramResult(process.ExitCode, output, await errors.ConfigureAwait(false));
    }

    public void Dispose()
    {
        if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
            // The caller may delete a directory next, which fails while the program still writes there.
            process.WaitForExit(KillTimeout);
        }
        _input.Dispose();
        _output.Dispose();
        _errors.Dispose();
        process.Dispose();
    }

    private static bool Has(OutsideProgram program, ProgramPipes pipe) => program.Pipes.HasFlag(pipe);

    private async Task WriteInputAsync(CancellationToken stop)
    {
        try
        {
            using (_input)
                await _input.WriteAsync(program.Input, stop).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The program has not read all of its input. Its exit code tells whether that is a failure.
        }
    }

    private async Task<byte[]> ReadOutputAsync(CancellationToken stop)
    {
        using var output = new MemoryStream();
        var piece = new byte[PieceBytes];
        while (await _output.ReadAsync(piece, stop).ConfigureAwait(false) is var read and > 0)
        {
            if (output.Length + read > program.MaxOutputBytes)
                throw new ProgramException(
                    ProgramFault.TooMuchOutput, $"{program} has printed more than {program.MaxOutputBytes >> 10} KiB");
            output.Write(piece, 0, read);
        }
        return output.ToArray();
    }

    // Only the end is kept, because programs name the cause of a failure last.
    private async Task<string> ReadErrorsAsync(CancellationToken stop)
    {
        var (kept, piece) = (new List<byte>(), new byte[PieceBytes]);
        while (await _errors.ReadAsync(piece, stop).ConfigureAwait(false) is var read and > 0)
        {
            kept.AddRange(piece.AsSpan(0, read));
            kept.RemoveRange(0, Math.Max(0, kept.Count - MaxErrorBytes));
        }
        return Encoding.UTF8.GetString([.. kept]);
    }
}
