using System.Text.Json;

namespace Orchestrator.Oci;

/// <summary>Applies the instructions of a Dockerfile that change only an image's settings, as `docker commit --change`
/// does.</summary>
public static class ConfigInstructions
{
    private const string Accepted =
        "CMD, ENTRYPOINT, ENV, EXPOSE, HEALTHCHECK, LABEL, ONBUILD, STOPSIGNAL, USER, VOLUME or WORKDIR";

    /// <exception cref="FormatException">An instruction is malformed; the message names it.</exception>
    public static ExecutionParameters Apply(ExecutionParameters config, IEnumerable<string> instructions)
    {
        var setsCommand = false;
        foreach (var instruction in instructions)
        {
            var (name, value) = Split(instruction);
            config = Apply(config, name, value, instruction);
            // An entrypoint removes the command of the earlier image, because that was meant for another program.
            if (name == "ENTRYPOINT" && !setsCommand)
                config = config with { Cmd = null };
            setsCommand |= name == "CMD";
        }
        return config;
    }

    private static ExecutionParameters Apply(ExecutionParameters config, string name, string value, string line)
    {
        try
        {
            return Apply(config, name, value);
        }
        catch (FormatException malformed)
        {
            throw Malformed(line, malformed.Message);
        }
    }

    private static ExecutionParameters Apply(ExecutionParameters config, string name, string value) => name switch
    {
        "CMD" => config with { Cmd = Command(config, value) },
        "ENTRYPOINT" => config with { Entrypoint = Command(config, value) },
        "ENV" => config.WithVariables(Pairs(value)),
        "EXPOSE" => config.WithPorts(Words(value).Select(ImportOptions.Port)),
        "HEALTHCHECK" => config with { Healthcheck = HealthcheckInstruction.Parse(value) },
        "LABEL" => config.WithLabels(Pairs(value)),
        "ONBUILD" => config with { OnBuild = [.. config.OnBuild ?? [], value] },
        "STOPSIGNAL" => config with { StopSignal = value },
        "USER" => config with { User = value },
        "VOLUME" => config.WithVolumes(Paths(value)),
        "WORKDIR" => config with
        {
            WorkingDir = Path.GetFullPath(value, config.WorkingDir is ['/', ..] at ? at : "/"),
        },
        _ => throw new FormatException($"expected {Accepted}"),
    };

    /// <summary>Reads a command. It is a JSON list, or text for the shell.</summary>
    private static IReadOnlyList<string> Command(ExecutionParameters config, string value) =>
        JsonList(value) ?? [.. config.Shell ?? ["/bin/sh", "-c"], value];

    private static FormatException Malformed(string line, string why) => new($"instruction \"{line}\": {why}");

    private static (string Name, string Value) Split(string instruction)
    {
        var text = instruction.Trim();
        var end = text.AsSpan().IndexOfAny(' ', '\t');
        return end < 0
            ? throw Malformed(instruction, $"expected {Accepted}, a blank and a value")
            : (text[..end].ToUpperInvariant(), text[end..].Trim());
    }

    /// <summary>Reads a JSON list of strings. Null: the text is something else. Docker, too, gives a malformed list to
    /// the shell, where [ is a command.</summary>
    /// <exception cref="FormatException">The list has other values than strings.</exception>
    public static IReadOnlyList<string>? JsonList(string value)
    {
        if (!value.StartsWith('['))
            return null;
        try
        {
            using var list = JsonDocument.Parse(value);
            return [.. list.RootElement.EnumerateArray().Select(e => e.ValueKind == JsonValueKind.String
                ? e.GetString()! : throw new FormatException(
                    $"a JSON list can have only strings, not {e.GetRawText()}"))];
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or ArgumentException)
        {
            // The parser throws the last two exceptions if a character is only half of a surrogate pair.
            return null;
        }
    }

    private static IReadOnlyList<string> Words(string value) =>
        QuotedWords.Split(value) ?? throw new FormatException("expected a second quote");

    private static IReadOnlyList<string> Paths(string value)
    {
        var paths = JsonList(value) ?? Words(value);
        return paths.FirstOrDefault(p => !p.StartsWith('/')) is { } relative
            ? throw new FormatException($"expected an absolute path, not \"{relative}\"") : paths;
    }

    /// <summary>Reads NAME=VALUE pairs, or the older form NAME VALUE.</summary>
    private static List<KeyValuePair<string, string>> Pairs(string value)
    {
        var words = Words(value);
        if (!words[0].Contains('=', StringComparison.Ordinal))
            return words.Count > 1 ? [new(words[0], value[value.IndexOfAny([' ', '\t'])..].Trim())]
                : throw new FormatException("expected NAME=VALUE");
        return [.. words.Select(w => w.IndexOf('=', StringComparison.Ordinal) is > 0 and var at
            ? KeyValuePair.Create(w[..at], w[(at + 1)..])
            : throw new FormatException($"expected NAME=VALUE, not \"{w}\""))];
    }
}
