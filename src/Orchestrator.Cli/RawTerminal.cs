using System.Globalization;
using System.Runtime.InteropServices;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Cli;

/// <summary>Sets the user's terminal to raw mode until it is disposed, so that every key goes to the container. On
/// Unix, it calls the program <c>stty</c> to change the terminal.</summary>
internal sealed class RawTerminal(Action restore) : IDisposable
{
    // The system stops the stty of a job in the background, until the user brings the job to the front.
    private static readonly TimeSpan SttyTimeout = TimeSpan.FromDays(1);

    public static RawTerminal Open() =>
        new(OperatingSystem.IsWindows() ? WindowsConsole.MakeRaw() : Change("raw", "-echo"));

    /// <summary>Hides typed text until the result is disposed.</summary>
    public static RawTerminal WithoutEcho() =>
        new(OperatingSystem.IsWindows() ? WindowsConsole.HideInput() : Change("-echo"));

    /// <summary>Reports each new size until the result is disposed. Windows has no signal for it.</summary>
    public static IDisposable? WatchSize(Action<TerminalSize> changed) => OperatingSystem.IsWindows() ? null
        : PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => changed(Size()));

    public static TerminalSize Size()
    {
        if (OperatingSystem.IsWindows())
            return new() { Rows = (uint)Console.WindowHeight, Columns = (uint)Console.WindowWidth };
        var size = Stty("size").Split(' ');
        return size is [var rows, var columns]
            ? new TerminalSize { Rows = uint.Parse(rows, CultureInfo.InvariantCulture), Columns = uint.Parse(columns, CultureInfo.InvariantCulture) }
            : new TerminalSize { Rows = 24, Columns = 80 };
    }

    /// <summary>Returns the width of the user's terminal in columns, even if input is redirected, or 0 if it is
    /// unknown.</summary>
    public static int Width()
    {
        try
        {
            if (!OperatingSystem.IsLinux())
                return Console.WindowWidth;
            return Stty("-F", "/dev/tty", "size").Split(' ') is [_, var columns] && int.TryParse(columns, out var width) ? width : 0;
        }
        catch (IOException)
        {
            return 0;
        }
    }

    public void Dispose() => restore();

    private static Action Change(params string[] settings)
    {
        var saved = Stty("-g");
        Stty(settings);
        return () => Stty(saved);
    }

    // stty changes the terminal that is its input, so it must inherit that.
    private static string Stty(params string[] arguments) =>
        new OutsideProgram("stty", arguments) { Pipes = ProgramPipes.Output | ProgramPipes.Errors }
            .Run(SttyTimeout).Trim();
}
