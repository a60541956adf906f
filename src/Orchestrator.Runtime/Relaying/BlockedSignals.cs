using System.Buffers.Binary;
using System.Collections;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Relaying;

/// <summary>Reads the signals of this process from a descriptor.</summary>
internal static class BlockedSignals
{
    private const int InfoSize = 128;

    /// <summary>All threads must block the signals. So the program starts again unless its parent has blocked them.
    /// </summary>
    public static SafeFileHandle Open(ulong further = 0)
    {
        var mask = SignalSet.ForwardableMask | further;
        if ((Signals.Block(mask) & mask) != mask)
        {
            using var program = FileSystem.Open(ProcessImage.Path, OpenFlags.ReadOnly);
            var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>();
            ProcessImage.Execute(
                program, Environment.GetCommandLineArgs(), variables.Select(entry => $"{entry.Key}={entry.Value}"));
        }
        return FileDescriptors.OpenSignals(mask);
    }

    /// <summary>Returns null if no signal is pending.</summary>
    public static int? Take(SafeFileHandle signals)
    {
        Span<byte> info = stackalloc byte[InfoSize];
        var count = FileDescriptors.Read(signals.Number(), info);
        return count == InfoSize ? BinaryPrimitives.ReadInt32LittleEndian(info) : null;
    }
}
