using System.Runtime.Versioning;
using Orchestrator.Linux.Abi;

namespace Orchestrator.Oci.Runtime.Seccomp;

/// <summary>Finds the numbers of the system calls in a <see cref="CallTable"/>, counted from its base.</summary>
[SupportedOSPlatform("linux")]
internal sealed class SyscallTable
{
    /// <summary>A number above those of all system calls.</summary>
    public const int NumbersEnd = 576;

    private readonly NameNumbers _numbers = new NameNumbers();
    private readonly NameNumbers? _missing;
    private readonly (int Call, NameNumbers Arguments)[] _multiplexers;

    public SyscallTable(CallTable table)
    {
        foreach (var names in table.Names)
            _numbers.Add(names.Text, names.First);
        _missing = table.Missing.Length == 0 ? null : Index(new CallNames(0, table.Missing));
        _multiplexers = new (int, NameNumbers)[table.Multiplexers.Count];
        for (var i = 0; i < _multiplexers.Length; i++)
            _multiplexers[i] = (Number(table.Multiplexers[i].Name)!.Value, Index(table.Multiplexers[i].Calls));
    }

    /// <summary>Returns null if the name belongs to another architecture or a newer kernel.</summary>
    public int? Number(string name) => name == "-" || _missing?.Find(name) is not null ? null : _numbers.Find(name);

    /// <summary>Returns a second way to make the call: through another call, with this first argument.</summary>
    public (int Call, uint Argument)? FindMultiplexed(string name)
    {
        foreach (var (call, arguments) in _multiplexers)
            if (name != "-" && arguments.Find(name) is { } argument)
                return (call, (uint)argument);
        return null;
    }

    private static NameNumbers Index(CallNames names)
    {
        var numbers = new NameNumbers();
        numbers.Add(names.Text, names.First);
        return numbers;
    }
}
