using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>Reads logging. Nodes keep logs in rotated files or keep none, and can send a copy of each line.</summary>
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
        else if (choice.Driver is not ("" or "json-file" or "local") && !LogDrivers.Sends(choice.Driver))
            field.Nearest("driver").Refuse(LogDrivers.ExplainUnknown(choice.Driver));
        else
            service.Container.Log = ReadOptions(choice.Options, LogDrivers.Sends(choice.Driver) ? choice.Driver : "");
    }

    private static LogOptions? ReadOptions(Field? options, string driver)
    {
        var log = new LogOptions { Driver = driver };
        foreach (var option in options?.Entries("a mapping of options") ?? [])
        {
            if (option.Key == "max-size")
                log.MaxSizeBytes = option.Node is Yaml.YamlScalar { Value: "-1" } ? 0 : ValueReaders.Bytes(option) ?? 0;
            else if (option.Key == "max-file")
                log.MaxFiles = option.Integer(1, 1000) ?? 0;
            else if (LogDrivers.HasOption(driver, option.Key))
                ReadOfDriver(option, log);
            else if (s_noEffect.Contains(option.Key))
                option.Warn($"the option {option.Key} has no effect here");
            else
                option.RefuseKey($"unknown option \"{option.Key}\"; the options are {ListOptions(driver)}");
        }
        return log.Equals(new LogOptions()) ? null : log;
    }

    private static void ReadOfDriver(Field option, LogOptions log)
    {
        if (option.Written("text") is not { Length: > 0 } value)
            return;
        if (LogDrivers.FindExpected(option.Key, value) is { } expected)
            option.Refuse($"expected {expected}");
        else
            log.DriverOptions[option.Key] = value;
    }

    private static string ListOptions(string driver) =>
        string.Join(", ", LogDrivers.Keys.Where(key => LogDrivers.HasOption(driver, key)).Append("max-size"))
        + " and max-file";

    private sealed class Choice
    {
        public string Driver { get; set; } = "";

        public Field? Options { get; set; }
    }
}
