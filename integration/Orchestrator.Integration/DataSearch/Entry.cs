using System.Globalization;

namespace Orchestrator.Integration.DataSearch;

/// <summary>A line of the journal: a writer has started and found records, or it has acknowledged one.</summary>
/// <param name="Run">Identifies one start of a writer.</param>
/// <param name="AtMs">The uptime of the kernel, which all machines of the lab share.</param>
internal sealed record Entry(
    bool IsStart, DataKind Data, string Run, string Node, long AtMs, IReadOnlyList<string> Records)
{
    /// <summary>Reads a line such as "ack Plain 1f2e agent1 12.50 7-1f2e".</summary>
    public static Entry Parse(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is
        [var verb and ("start" or "ack"), var data, var run, var node, var seconds, .. var records]
        ? new Entry(verb == "start", Enum.Parse<DataKind>(data), run, node, ParseMs(seconds), records)
        : throw new FormatException($"the journal has the line \"{line}\"");

    public static long ParseMs(string seconds) => (long)(decimal.Parse(seconds, CultureInfo.InvariantCulture) * 1000);
}
