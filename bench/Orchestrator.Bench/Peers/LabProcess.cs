using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Bench.Peers;

/// <summary>A process of the lab. The probe runs in the lab's PID namespace, so it sees no others.</summary>
internal sealed partial record LabProcess(int Id)
{
    public static IEnumerable<LabProcess> All => Directory.EnumerateDirectories("/proc").Select(Path.GetFileName)
        .Where(name => name!.All(char.IsAsciiDigit)).Select(name => new LabProcess(ParseNumber(name!)));

    public string Name => Read("comm").TrimEnd();

    public LabProcess Parent => new(ParseNumber(ParentPattern().Match(Read("stat")).Groups[1].Value));

    /// <summary>The name of its host, or an empty text for a process of the lab itself.</summary>
    public string Host => HostPattern().Match(Read("cgroup")).Groups[1].Value;

    /// <summary>The name with its subcommand, such as <c>orcd agent</c>.</summary>
    public string Role =>
        Read("cmdline").Split('\0') is [_, [>= 'a' and <= 'z', ..] verb, ..] ? $"{Name} {verb}" : Name;

    /// <summary>Returns the servers of a service. A child that answers one request is no replica.</summary>
    public static List<LabProcess> ReplicasOf(string service) =>
        [.. All.Where(each => each is { Name: "httpd", Parent.Name: "serve" } && each.Variable("SERVICE") == service)];

    public string? Variable(string name) => Read("environ").Split('\0')
        .FirstOrDefault(pair => pair.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..];

    /// <param name="field">A field of smaps_rollup, such as Pss.</param>
    public double MegabytesOf(string field) =>
        ParseNumber(Regex.Match(Read("smaps_rollup"), $@"^{field}: +(\d+)", RegexOptions.Multiline).Groups[1].Value)
        / 1024.0;

    private static int ParseNumber(string text) => text == "" ? 0 : int.Parse(text, CultureInfo.InvariantCulture);

    private string Read(string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{Id}/{file}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has ended.
            return "";
        }
    }

    [GeneratedRegex(@"\) [^ZX] (\d+)")]
    private static partial Regex ParentPattern();

    [GeneratedRegex(@":pids:/peers-[^/]+/[^/]+/(\w+)")]
    private static partial Regex HostPattern();
}
