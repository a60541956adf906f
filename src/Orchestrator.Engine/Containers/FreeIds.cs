using System.Globalization;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>Chooses the ids of an isolated container.</summary>
internal static class FreeIds
{
    // These ranges lie above those of useradd and systemd, and below the ids that some programs take as negative.
    public const uint Lowest = 0x70000000;
    public const int Count = 4094;

    /// <param name="used">The ranges of other containers.</param>
    /// <param name="delegated">The lines of /etc/subuid and /etc/subgid.</param>
    /// <param name="start">The number of the range at which the search begins.</param>
    /// <exception cref="ContainerException">No range is free.</exception>
    public static IdRange Choose(IReadOnlySet<IdRange> used, IEnumerable<string> delegated, int start)
    {
        var taken = delegated.Select(Parse).Where(other => other.End > Lowest).ToList();
        for (var step = 0; step < Count; step++)
        {
            var ids = new IdRange(Lowest + ((uint)((start + step) % Count) * IdRange.Size));
            if (!used.Contains(ids) && !taken.Exists(t => t.First < ids.First + IdRange.Size && ids.First < t.End))
                return ids;
        }
        throw new ContainerException(
            $"no ids from {Lowest} on are free; remove isolated containers, or ranges in /etc/subuid and /etc/subgid");
    }

    private static (UInt128 First, UInt128 End) Parse(string line) => line.Split(':') is [_, var from, var size]
        && ulong.TryParse(from, CultureInfo.InvariantCulture, out var first)
        && ulong.TryParse(size, CultureInfo.InvariantCulture, out var count)
            ? (first, (UInt128)first + count) : default;
}
