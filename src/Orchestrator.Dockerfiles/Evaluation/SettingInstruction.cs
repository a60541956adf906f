using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Oci;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>Applies the instructions that change only the config of the image.</summary>
internal static partial class SettingInstruction
{
    private const int MaxPorts = 200_000;

    /// <returns>The new config, and the text for the history.</returns>
    /// <exception cref="FormatException">A value is malformed.</exception>
    public static (ExecutionParameters Config, string History) Apply(
        Instruction instruction, ExecutionParameters config, Func<string, string> expand, char escape)
    {
        switch (instruction.Name)
        {
            case "CMD":
                var command = Command(instruction, config);
                return (config with { Cmd = command }, $"CMD {HistoryText.Quoted(command)}");
            case "ENTRYPOINT":
                var program = Command(instruction, config);
                return (config with { Entrypoint = program }, $"ENTRYPOINT {HistoryText.Quoted(program)}");
            case "ENV":
                var variables = Pairs(instruction, expand, escape);
                return (config.WithVariables(variables), HistoryText.Of("ENV", variables));
            case "LABEL":
                var labels = Pairs(instruction, expand, escape);
                return (config.WithLabels(labels), HistoryText.Of("LABEL", labels));
            case "EXPOSE":
                var ports = Ports(instruction, expand, escape);
                return (config.WithPorts(ports), $"EXPOSE {HistoryText.List(ports)}");
            case "HEALTHCHECK":
                var check = Check(instruction);
                return (config with { Healthcheck = check }, $"HEALTHCHECK {HistoryText.Of(check)}");
            case "ONBUILD":
                var trigger = instruction.Trigger!.Source;
                return (config with { OnBuild = [.. config.OnBuild ?? [], trigger] }, $"ONBUILD {trigger}");
            case "SHELL":
                return (config with { Shell = instruction.Json }, $"SHELL {HistoryText.List(instruction.Json!)}");
            case "STOPSIGNAL":
                var signal = Signal(expand(instruction.Value));
                return (config with { StopSignal = signal }, $"STOPSIGNAL {signal}");
            case "USER":
                var user = expand(instruction.Value);
                return (config with { User = user }, $"USER {user}");
            case "VOLUME":
                var paths = Paths(instruction, expand, escape);
                return (config.WithVolumes(paths), $"VOLUME {HistoryText.List(paths)}");
            default:
                throw new FormatException($"{instruction.Name} is not allowed here");
        }
    }

    /// <summary>Returns the program of a command and its arguments. A command that is not a JSON list runs in the
    /// shell.</summary>
    public static IReadOnlyList<string> Command(Instruction instruction, ExecutionParameters config) =>
        instruction.Json ?? InShell(instruction.Value, config);

    public static IReadOnlyList<string> InShell(string command, ExecutionParameters config) =>
        [.. config.Shell is { Count: > 0 } shell ? shell : ["/bin/sh", "-c"], command];

    private static List<KeyValuePair<string, string>> Pairs(
        Instruction instruction, Func<string, string> expand, char escape) =>
        [.. ArgumentWords.ReadPairs(instruction, escape).Select(p => expand(p.Key) is { Length: > 0 } name
            ? KeyValuePair.Create(name, expand(p.Value))
            : throw new FormatException($"the name \"{p.Key}\" is empty after variables are replaced"))];

    private static List<string> Paths(Instruction instruction, Func<string, string> expand, char escape) =>
        [.. (instruction.Json ?? RawWords.Split(instruction.Value, escape))
            .Select(p => expand(p).Trim() is { Length: > 0 } path
            ? path : throw new FormatException($"VOLUME needs a path, not \"{p}\""))];

    private static ImageHealthcheck Check(Instruction instruction) => instruction.Flags.Aggregate(
        new ImageHealthcheck { Test = HealthcheckInstruction.Test(instruction.Value) },
        (check, flag) => HealthcheckInstruction.WithOption(check, flag.Name, flag.Value));

    private static List<string> Ports(Instruction instruction, Func<string, string> expand, char escape) =>
        [.. RawWords.Split(instruction.Value, escape)
            .SelectMany(w => expand(w).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).SelectMany(Ports)
            .Select((port, index) => index < MaxPorts ? port
                : throw new FormatException($"the ranges have more than {MaxPorts} ports together"))
            .Distinct()];

    /// <summary>Reads a port, a range of ports, or the form IP:HOST:PORT, whose first parts have no effect.</summary>
    private static IEnumerable<string> Ports(string text)
    {
        var match = Port().Match(text);
        var first = Number(match.Groups["first"].Value);
        var last = match.Groups["last"].Success ? Number(match.Groups["last"].Value) : first;
        if (!match.Success || first < 0 || last < first || last > ushort.MaxValue)
            throw new FormatException($"\"{text}\" is not a port; expected a form such as 80, 53/udp or 8000-8010"
                + ArgumentWords.CommentHint(text));
        var protocol = match.Groups["protocol"].Success ? match.Groups["protocol"].Value.ToLowerInvariant() : "tcp";
        return Enumerable.Range(first, last - first + 1).Select(p => $"{p}/{protocol}");
    }

    private static int Number(string digits) =>
        int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;

    private static string Signal(string text)
    {
        var isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        return (isNumber ? number is > 0 and <= 64 : SignalName().IsMatch(text)) ? text
            : throw new FormatException($"\"{text}\" is not a signal; expected a form such as SIGTERM or 15");
    }

    [GeneratedRegex(
        @"^(\S*:)?(?<first>[0-9]{1,5})(-(?<last>[0-9]{1,5}))?(/(?<protocol>tcp|udp|sctp)?)?\z",
        RegexOptions.IgnoreCase)]
    private static partial Regex Port();

    [GeneratedRegex("^(SIG)?(ABRT|ALRM|BUS|CHLD|CLD|CONT|FPE|HUP|ILL|INT|IO|IOT|KILL|PIPE|POLL|PROF|PWR|QUIT"
        + "|SEGV|STKFLT|STOP|SYS|TERM|TRAP|TSTP|TTIN|TTOU|URG|USR1|USR2|VTALRM|WINCH|XCPU|XFSZ|RTMIN([+][0-9]{1,2})?"
        + @"|RTMAX(-[0-9]{1,2})?)\z", RegexOptions.IgnoreCase)]
    private static partial Regex SignalName();
}
