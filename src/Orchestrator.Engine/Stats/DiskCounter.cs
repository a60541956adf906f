using System.Globalization;

namespace Orchestrator.Engine.Stats;

/// <summary>Counts the bytes or the operations of a container on one disk.</summary>
/// <param name="Operation">A word such as "Read" with cgroup version 1, and "read" or "write" with version 2.</param>
public sealed record DiskCounter(long Major, long Minor, string Operation, long Value)
{
    /// <summary>Reads lines such as "8:0 Read 4096".</summary>
    public static IEnumerable<DiskCounter> ParseVersion1(IEnumerable<string> lines) =>
        from line in lines
        let fields = line.Split(' ', ':')
        where fields.Length == 4
        select Of(fields, fields[2], fields[3]);

    /// <summary>Reads lines such as "8:0 rbytes=4096 wbytes=0 rios=1 wios=0".</summary>
    /// <param name="unit">Either "bytes" or "ios".</param>
    public static IEnumerable<DiskCounter> ParseVersion2(IEnumerable<string> lines, string unit) =>
        from line in lines
        let fields = line.Split(' ', ':')
        from pair in fields.Select(field => field.Split('='))
        where pair[0] == $"r{unit}" || pair[0] == $"w{unit}"
        select Of(fields, pair[0][0] == 'r' ? "read" : "write", pair[1]);

    private static DiskCounter Of(string[] fields, string operation, string value) =>
        new(Number(fields[0]), Number(fields[1]), operation, Number(value));

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
