using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating;

/// <summary>The directory that has a directory for each stack, and the progress of their move.</summary>
internal sealed class MigrationDirectory : IDisposable
{
    private const string ProgressFile = "progress.json";
    private const int JsonBytesMost = 16 << 20;
    private const uint Permissions = 0x1ff;
    private readonly FileStream _lock;

    public MigrationDirectory(string path)
    {
        Root = Path.GetFullPath(path);
        CreatePrivate(Root);
        try
        {
            _lock = new FileStream(Path.Combine(Root, ".lock"), FileMode.OpenOrCreate, FileAccess.Write,
                FileShare.None);
        }
        catch (IOException)
        {
            throw new RefusedException($"another `orc migrate` is using {Root}; wait for its end");
        }
    }

    public string Root { get; }

    public IReadOnlyList<string> Stacks =>
    [
        .. Directory.EnumerateDirectories(Root).Where(path => File.Exists(Path.Combine(path, MigrationPlan.FileName)))
            .Select(path => Path.GetFileName(path)).Where(name => !name.StartsWith('.')).Order(StringComparer.Ordinal),
    ];

    public string PathOf(string stack) => Path.Combine(Root, stack);

    /// <summary>Returns the path of a file of a stack. Its name may come from a Docker host.</summary>
    public string PathOf(string stack, string file)
    {
        var path = Path.GetFullPath(file, PathOf(stack));
        return path.StartsWith(PathOf(stack) + Path.DirectorySeparatorChar, StringComparison.Ordinal) ? path
            : throw new RefusedException($"the file \"{Text.OneLine(file)}\" is outside of {PathOf(stack)}");
    }

    /// <summary>Writes a new stack. Its directory appears only when it is complete.</summary>
    public void Add(string stack, MigrationPlan plan, IReadOnlyDictionary<string, StackFile> files)
    {
        var unfinished = $".{stack}";
        if (Directory.Exists(PathOf(unfinished)))
            Directory.Delete(PathOf(unfinished), recursive: true);
        CreatePrivate(PathOf(unfinished));
        foreach (var (name, file) in files)
            Write(unfinished, name, file);
        var json = JsonSerializer.Serialize(plan, MigrationJson.Default.MigrationPlan);
        Write(unfinished, MigrationPlan.FileName, StackFile.Of($"{json}\n"));
        Directory.Move(PathOf(unfinished), PathOf(stack));
    }

    public void Write(string stack, string name, StackFile file)
    {
        var path = PathOf(stack, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        AtomicFile.Write(path, file.Content);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, (UnixFileMode)(file.Mode & Permissions));
    }

    public MigrationPlan ReadPlan(string stack)
    {
        var path = PathOf(stack, MigrationPlan.FileName);
        var plan = Read(path, MigrationJson.Default.MigrationPlan);
        if (plan.Format != MigrationPlan.PresentFormat)
            throw new RefusedException($"{path}: format is {plan.Format}, but this orc knows only format 1");
        if (plan.Data.Any(data => data is null) || plan.Images.Any(image => image is null))
            throw new RefusedException($"{path}: a list contains null; remove it", ExitCode.Usage);
        return plan;
    }

    /// <summary>Loads a stack without the variables of this machine, which Docker's containers never had.</summary>
    public ComposeResult Load(string stack, Func<string> traefikLabels)
    {
        Stream? Open(string path) =>
            Path.Combine(PathOf(stack), path) is var whole && File.Exists(whole) ? File.OpenRead(whole) : null;
        return ComposeLoader.Load(new ComposeRequest(PathOf(stack), Open, new Dictionary<string, string>())
        {
            StackName = stack, TraefikLabels = traefikLabels,
        });
    }

    public MoveProgress ReadProgress() => Path.Combine(Root, ProgressFile) is var path && File.Exists(path)
        ? Read(path, MigrationJson.Default.MoveProgress) : new MoveProgress();

    public void Save(MoveProgress progress) => AtomicFile.Write(
        Path.Combine(Root, ProgressFile),
        JsonSerializer.SerializeToUtf8Bytes(progress, MigrationJson.Default.MoveProgress));

    public void Dispose() => _lock.Dispose();

    // The files contain the variables of the containers, and thus passwords.
    private static void CreatePrivate(string path)
    {
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private static T Read<T>(string path, JsonTypeInfo<T> type)
    {
        if (new FileInfo(path).Length > JsonBytesMost)
            throw new RefusedException($"{path} has more than {Amount.Bytes(JsonBytesMost)}", ExitCode.Usage);
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllText(path, Encoding.UTF8), type)
                ?? throw new RefusedException($"{path}:1: it is null; expected an object", ExitCode.Usage);
        }
        catch (JsonException e)
        {
            var reason = e.Message.Split(" Path: ")[0].Replace(typeof(T).Namespace + ".", "", StringComparison.Ordinal);
            throw new RefusedException($"{path}:{e.LineNumber + 1}: {e.Path}: {Text.OneLine(reason)}", ExitCode.Usage);
        }
    }
}
