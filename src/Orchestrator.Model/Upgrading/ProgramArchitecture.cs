using System.Buffers.Binary;

namespace Orchestrator.Model.Upgrading;

/// <summary>
/// Finds the processor for which a program was compiled. Running the program would not tell, because a machine with
/// binfmt_misc emulates other processors.
/// </summary>
public static class ProgramArchitecture
{
    public const string Amd64 = "amd64", Arm64 = "arm64";

    /// <summary>The number of bytes at the start of a program that <see cref="Of"/> needs.</summary>
    public const int HeaderBytes = 20;

    private const int ClassAt = 4, OrderAt = 5, MachineAt = 18;
    private const byte Class64 = 2, LittleEndian = 1;
    private const ushort MachineAmd64 = 62, MachineArm64 = 183;

    /// <summary>The architectures for which releases exist.</summary>
    public static IReadOnlyList<string> All { get; } = [Amd64, Arm64];

    /// <summary>Returns the architecture in an ELF header, or null for another file, such as a script.</summary>
    public static string? Of(ReadOnlySpan<byte> start)
    {
        if (start.Length < HeaderBytes || !start.StartsWith("\u007fELF"u8))
            return null;
        return (start[ClassAt], start[OrderAt], BinaryPrimitives.ReadUInt16LittleEndian(start[MachineAt..])) switch
        {
            (Class64, LittleEndian, MachineAmd64) => Amd64,
            (Class64, LittleEndian, MachineArm64) => Arm64,
            _ => "an unknown processor",
        };
    }

    /// <summary>Returns the architecture of a daemon. Releases that report none run only on amd64.</summary>
    public static string OfReported(string? reported) => string.IsNullOrEmpty(reported) ? Amd64 : reported;
}
