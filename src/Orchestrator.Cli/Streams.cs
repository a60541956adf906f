using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Cli;

/// <summary>The streams of a command. Output of containers goes through <see cref="RawOut"/> unchanged, and messages
/// through <see cref="Out"/>.</summary>
/// <param name="In">Standard input.</param>
/// <param name="RawOut">Standard output.</param>
/// <param name="RawError">Standard error.</param>
/// <param name="Terminal">True if the output is a terminal. Progress is then redrawn in place.</param>
/// <param name="Width">Returns the width of the terminal in columns, or 0 if it is unknown.</param>
internal sealed record Streams(Stream In, Stream RawOut, Stream RawError, bool Terminal, Func<int> Width)
{
    /// <summary>All questions of a command share this reader, because it reads ahead.</summary>
    public TextReader Lines => field ??= new StreamReader(In, Encoding.UTF8, detectEncodingFromByteOrderMarks: false);

    public TextWriter Out { get; } = Writer(RawOut);

    public TextWriter Error { get; } = Writer(RawError);

    /// <summary>Gets the message with which a command fails. In the error stream, notes look like such a message.
    /// </summary>
    public Action<string> Failed { get; init; } = _ => { };

    /// <summary>Gets the warnings that a command prints, except for the harmless ones.</summary>
    public Action<IReadOnlyList<string>> Warned { get; init; } = _ => { };

    /// <summary>True if a person sees the error stream and can type an answer.</summary>
    public bool CanAsk { get; init; }

    /// <summary>The width for messages, or 0 unless a person reads them in a terminal.</summary>
    public int WidthOfMessages => CanAsk && Terminal && !IsInCi ? Width() : 0;

    /// <summary>True if the variable CI says that a job runs the command.</summary>
    public bool IsInCi { get; init; }

    /// <summary>Tells whether this process may take over its terminal. A job in the background would be stopped.
    /// </summary>
    public Func<bool> IsInForeground { get; init; } = () => true;

    /// <summary>True if the input is a file or a pipe, and no terminal.</summary>
    public bool IsFed { get; init; } = true;

    /// <summary>True if all streams are the terminal of a person.</summary>
    public bool IsPersonal => CanAsk && Terminal && !IsInCi && IsInForeground();

    /// <summary>Returns streams whose output goes to the error stream.</summary>
    public Streams ToError(bool redraws) => new Streams(In, RawError, RawError, redraws && Terminal && CanAsk, Width)
    {
        Failed = Failed, Warned = Warned, CanAsk = CanAsk, IsInCi = IsInCi,
    };

    public static Streams OfProcess() => new(
        OperatingSystem.IsWindows() ? WindowsConsole.OpenInput() : Descriptor(0, FileAccess.Read),
        Output(1, Console.OpenStandardOutput),
        Output(2, Console.OpenStandardError),
        !Console.IsOutputRedirected,
        RawTerminal.Width)
    {
        CanAsk = !Console.IsInputRedirected && !Console.IsErrorRedirected,
        IsInCi = Environment.GetEnvironmentVariable("CI") is not (null or "" or "false" or "0"),
        IsInForeground = StandardInput.IsInForeground,
        IsFed = Console.IsInputRedirected,
    };

    // Opens a standard stream without the class Console. Console would read input through its own line editor, and
    // would change the keypad mode of the terminal.
    private static FileStream Descriptor(int number, FileAccess access) => new(new SafeFileHandle(number, ownsHandle: false), access, bufferSize: 0);

    // Opens an output stream. For a pipe or terminal, this avoids the class Console, because it hides the error when
    // the reader of a pipe has ended. For a file, Console is used. Stdout and stderr may write to the same file, and
    // must not overwrite each other's text.
    private static Stream Output(int number, Func<Stream> console)
    {
        if (OperatingSystem.IsWindows())
            return console();
        var direct = Descriptor(number, FileAccess.Write);
        return direct.CanSeek ? console() : direct;
    }

    private static StreamWriter Writer(Stream stream) => new(stream, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false)) { AutoFlush = true };
}
