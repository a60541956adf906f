using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Orchestrator.Linux;

/// <summary>Describes a call of the C library, and saves its errno first. Building the text can start the garbage
/// collector, which overwrites errno in a cgroup with a memory limit.</summary>
[InterpolatedStringHandler]
internal ref struct ErrorText(int literalLength, int formattedCount)
{
    private readonly int _errno = Marshal.GetLastSystemError();
    private DefaultInterpolatedStringHandler _text =
        new DefaultInterpolatedStringHandler(literalLength, formattedCount);

    public void AppendLiteral(string text) => _text.AppendLiteral(text);

    public void AppendFormatted<T>(T value) => _text.AppendFormatted(value);

    public void Discard() => _text.Clear();

    public LinuxException ToException() => new LinuxException(_errno, _text.ToStringAndClear());
}
