using Orchestrator.Compose.Fields;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

/// <summary>Reads logging. Nodes keep logs in rotated files, or keep none.</summary>
internal static class LoggingReader
{
    private static readonly string[] s_noEffect = ["compress", "env", "env-regex", "labels", "labels-regex", "max-buffer-size", "mode", "path", "tag"];

    private static readonly Keys<Choice> s_keys = new("logging")
    {
        { "driver", (f, c) => c.Driver = f.Text("the name of a driver") ?? "" },
        { "options", (f, c) => c.Options = f },
    };

    public static void Read(Field field, ServiceDraft service)
    {
        var choice = new Choice();
        s_keys.Read(field, choice);
        if (choice.Driver == "none")
            service.Container.Log = new LogOptions { Discards = true };
        else if (choice.Driver is not ("" or "json-file" or "local"))
            field.Nearest("driver").Refuse(
                $"the log driver \"{choice.Driver}\" is not supported; write json-file, local or none; "
                + "docs/recipes/telemetry.md shows how a collector sends logs on");
        else if (choice.Options is { } options)
            service.Container.Log = ReadOptions(options);
    }

    private static LogOptions? ReadOptions(Field options)
    {
        var log = new LogOptions();
        foreach (var option in options.Entries("a mapping of options"))
        {
            if (option.Key == "max-size")
                log.MaxSizeBytes = option.Node is Yaml.YamlScalar { Value: "-1" } ? 0 : ValueReaders.Bytes(option) ?? 0;
            else if (option.Key == "max-file")
                log.MaxFiles = option.Integer(1, 1000) ?? 0;
            else if (s_noEffect.Contains(option.Key))
                option.Warn($"the option {option.Key} has no effect here");
            else
                option.RefuseKey($"unknown option \"{option.Key}\"; the options are max-size and max-file");
        }
        return log.Equals(new LogOptions()) ? null : log;
    }

    private sealed class Choice
    {
        public string Driver { get; set; } = "";

        public Field? Options { get; set; }
    }
}
