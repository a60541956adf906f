using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Cli;

/// <summary>Makes the console of Windows behave like a Unix terminal.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsConsole
{
    private const int Input = -10, Output = -11;
    private const uint Signals = 1, Lines = 2, Echo = 4, InputSequences = 0x200, OutputSequences = 4;

    /// <summary>Opens standard input, and lets the console show UTF-8 and escape sequences.</summary>
    public static Stream OpenInput()
    {
        if (!Console.IsOutputRedirected)
        {
            Console.OutputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
            Change(Output, set: OutputSequences, cleared: 0);
        }
        if (Console.IsInputRedirected)
            return new FileStream(
                new SafeFileHandle(GetStdHandle(Input), ownsHandle: false), FileAccess.Read, bufferSize: 0);
        // With UTF-16, .NET asks the console for characters, so that its code page has no effect.
        Console.InputEncoding = Encoding.Unicode;
        return new WideInput(Console.OpenStandardInput());
    }

    /// <returns>An action that undoes the change.</returns>
    public static Action MakeRaw() => Change(Input, set: InputSequences, cleared: Signals | Lines | Echo);

    /// <returns>An action that undoes the change.</returns>
    public static Action HideInput() => Change(Input, set: 0, cleared: Echo);

    private static Action Change(int stream, uint set, uint cleared)
    {
        var handle = GetStdHandle(stream);
        if (!GetConsoleMode(handle, out var saved))
            return () => { };
        SetConsoleMode(handle, (saved | set) & ~cleared);
        return () => SetConsoleMode(handle, saved);
    }

    [DllImport("kernel32")]
    private static extern nint GetStdHandle(int stream);

    [DllImport("kernel32")]
    private static extern bool GetConsoleMode(nint console, out uint mode);

    [DllImport("kernel32")]
    private static extern bool SetConsoleMode(nint console, uint mode);
}
