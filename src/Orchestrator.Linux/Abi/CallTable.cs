namespace Orchestrator.Linux.Abi;

/// <summary>A range of system call numbers, as a seccomp filter sees it.</summary>
/// <param name="Name">The architecture's name in seccomp profiles, such as SCMP_ARCH_X86_64.</param>
/// <param name="Audit">The number by which the kernel tells a filter the architecture.</param>
/// <param name="Base">The number at which the range begins. It is added to the numbers of the names.</param>
/// <param name="Names">The calls. If two lists have the same name, the later one counts.</param>
public sealed record CallTable(string Name, uint Audit, uint Base, IReadOnlyList<CallNames> Names)
{
    /// <summary>True if the arguments have only 32 bits.</summary>
    public bool Is32Bit { get; init; }

    /// <summary>The calls among <see cref="Names"/> that this range does not have.</summary>
    public string Missing { get; init; } = "";

    /// <summary>The calls that make another call, whose number is their first argument.</summary>
    public IReadOnlyList<(string Name, CallNames Calls)> Multiplexers { get; init; } = [];
}
