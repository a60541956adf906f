namespace Orchestrator.Cli.Terminal;

/// <summary>Reads a line, such as a password, without showing it on the terminal. If standard input is a pipe or a
/// file, the line is read from there.</summary>
internal static class HiddenLine
{
    public static async Task<string> ReadAsync(Streams streams, string prompt, CancellationToken cancellation)
    {
        using var terminal = streams.In is FileStream && !Console.IsInputRedirected ? RawTerminal.WithoutEcho() : null;
        if (terminal is not null)
            await streams.Error.WriteAsync(prompt);
        try
        {
            // Do not wait for the end of the line after Ctrl-C. The terminal must show typed text again at once.
            return await streams.Lines.ReadLineAsync(cancellation).AsTask().WaitAsync(cancellation) ?? "";
        }
        finally
        {
            if (terminal is not null)
                await streams.Error.WriteLineAsync();
        }
    }
}
