using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Interpolation;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Services;

internal static class EnvironmentReader
{
    private static readonly Keys<EnvFile> s_fileKeys = new("an env_file")
    {
        { "path", (f, e) => e.Path = f.Text("a path") ?? "" },
        { "required", (f, e) => e.Required = f.Flag() ?? true },
        { "format", (f, e) => e.Raw = f.OneOf("raw") is not null },
    };

    /// <summary>
    /// Reads <c>environment</c>. A name without a value takes the value from the environment of the user who applies
    /// the file. If the variable is not set there, the container does not get it.
    /// </summary>
    public static void Read(Field field, ServiceDraft service)
    {
        foreach (var (key, value, at) in KeyValues.Read(field))
        {
            service.VariableFields[key] = at;
            if (char.IsWhiteSpace(key[^1]))
                at.RefuseKey($"got \"{key}\" as the name of a variable; remove the space before =");
            var known = value ?? at.TakeVariable(key);
            if (value is null)
                at.NoteGaps(
                    known is null ? [new Gap(key, IsSet: false)] : at.Report.Notes.Gaps.Of(key, known),
                    at.Key.Length > 0 ? known ?? "" : $"{key}={known}", isOnlyName: known is null);
            if (known is not null)
                service.Container.Environment[key] =
                    TemplateReader.CheckVariable(at, known, at.Key.Length > 0 ? "" : key);
            else if (service.UnsetVariables.TryAdd(key, at))
                service.Container.Environment.Remove(key);
        }
    }

    /// <summary>
    /// Reads the files of <c>env_file</c>. This happens after <c>environment</c> was read, because the files may use
    /// its variables. Later files override earlier ones, and <c>environment</c> overrides all files.
    /// </summary>
    public static void ReadFiles(Field field, ServiceDraft service) => service.Afterwards(() =>
    {
        var (values, gaps) = (new Dictionary<string, string>(StringComparer.Ordinal), field.Report.Notes.Gaps);
        gaps.TakeAbsent();
        foreach (var item in field.OneOrMany())
        {
            var file = new EnvFile();
            if (item.IsMapping)
                s_fileKeys.Read(item, file);
            else
                file.Path = item.Text("a path, or a mapping with path") ?? "?";
            if (file.Path.Length == 0)
                item.Refuse("names no file; write path:");
            else if (file.Path != "?")
                ReadFile(item, file, service, values);
        }
        foreach (var (name, value) in values)
            AddFromFile(field, service, name, value);
        foreach (var name in gaps.TakeAbsent().Where(name => !service.Container.Environment.ContainsKey(name)))
            PlaceOf(field, service, name).NoteGaps([new Gap(name, IsSet: false)], "", isOnlyName: true);
    });

    private static void AddFromFile(Field field, ServiceDraft service, string name, string value)
    {
        if (service.UnsetVariables.TryGetValue(name, out var unset))
            unset.Warn(
                $"{name} has no value here and is not set in the environment of `orc`, so containers do not get "
                + $"it, although `env_file` has a value; to use that value, remove {name} from `environment`");
        else if (service.Container.Environment.TryAdd(name, value)
            && !service.Container.SecretEnvironment.ContainsKey(name))
        {
            var gaps = field.Report.Notes.Gaps;
            PlaceOf(field, service, name).NoteGaps(gaps.Of(name, value), value, gaps.IsWritten(name, value));
        }
    }

    private static Field PlaceOf(Field files, ServiceDraft service, string name) =>
        files with { Path = $"services.{service.Spec.Name}.environment.{name}" };

    private static void ReadFile(Field item, EnvFile file, ServiceDraft service, Dictionary<string, string> values)
    {
        var path = item.PathOf(file.Path);
        var (text, error) = SourceFile.Read(service.Stack.Open, path);
        if (error is not null)
            item.Refuse($"{path} {error}");
        else if (text is null)
            ReplaceMissing(item, file, service, values);
        var report = item.Report with { File = path };
        string? Known(string name) => item.Lookup(name) ?? service.Container.Environment.GetValueOrDefault(name);
        foreach (var (name, value) in EnvironmentFile.Read(text ?? "", Known, report, values, file.Raw))
            values[name] = TemplateReader.CheckVariable(
                item, service.Stack.PreviewVariables.GetValueOrDefault(name, value), $"{path}: {name}");
    }

    private static void ReplaceMissing(
        Field item, EnvFile file, ServiceDraft service, Dictionary<string, string> values)
    {
        var path = item.PathOf(file.Path);
        var given = service.Stack.Request?.ReplaceEnvFile(path, file.Required);
        item.Spend(given?.Sum(variable => Budget.ItemBytes + (long)variable.Value.Length) ?? 0);
        foreach (var (name, value) in given ?? new Dictionary<string, string>())
            values[name] = TemplateReader.CheckVariable(
                item, service.Stack.PreviewVariables.GetValueOrDefault(name, value), $"{path}: {name}");
        if (given is not null || !file.Required)
            return;
        item.Report.NoteMissing(item.Node.At, item.Path, file.Path, isFile: true);
        item.Refuse($"got \"{file.Path}\", but there is no file {path}; if it may be missing, add `required: false`");
    }

    private sealed class EnvFile
    {
        public string Path { get; set; } = "";

        public bool Required { get; set; } = true;

        public bool Raw { get; set; }
    }
}
