using System.Text.Json;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Oci.Runtime;

namespace Orchestrator.Runtime.Containers;

/// <summary>The files with a container's state, in the directory ROOT/ID. ROOT is the value of <c>--root</c>.</summary>
public sealed class Container
{
    private const int ReleaseAttempts = 5;
    private const string ResourcesFile = "resources.json";

    private static readonly Lazy<CgroupLayout> s_cgroups = new(CgroupLayout.Read);
    private readonly string _directory;

    public Container(string root, string id)
    {
        if (id.Length is 0 or > 128 || id is "." or ".." || !id.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '+' or '-' or '.'))
            throw new UsageException(
                $"\"{id}\" is not a container id; expected up to 128 letters, digits and _ + - .");
        Id = id;
        _directory = Path.Combine(root, id);
    }

    /// <summary>
    /// The cgroup hierarchies of this machine. They are read only once, because they do not change, and one process may
    /// start many containers.
    /// </summary>
    public static CgroupLayout Cgroups => s_cgroups.Value;

    public string Id { get; }

    /// <summary>
    /// A FIFO between <c>create</c> and <c>start</c>. The container's process reads from it and executes its program
    /// when <c>start</c> writes a byte.
    /// </summary>
    public string GoPipePath => Path.Combine(_directory, "go");

    /// <summary>
    /// A FIFO between <c>create</c> and <c>start</c>. The container's process reports there whether its program could
    /// be executed.
    /// </summary>
    public string ErrorPipePath => Path.Combine(_directory, "error");

    /// <summary>
    /// Returns the path of the FIFO for a stream of the container, such as stdout. If the keeper, which supervises
    /// containers, is killed, the next keeper finds the FIFO at this path and continues to read the output.
    /// </summary>
    public string FifoPath(string stream) => Path.Combine(_directory, stream);

    /// <summary>Criu writes the pid of the restored first process into this file.</summary>
    public string RestoredPidPath => Path.Combine(_directory, "restored.pid");

    /// <summary>The root directory of the container around a sandbox.</summary>
    public string SandboxPath => Path.Combine(_directory, "sandbox");

    public bool Exists => FileSystem.Exists(_directory);

    public ContainerRecord? Record => Read("state.json", ContainerRecord.Parse);

    public ExitRecord? Exit => Read("exit.json", json => JsonSerializer.Deserialize(json, ContainerJson.Default.ExitRecord));

    public static IEnumerable<Container> List(string root) =>
        Directory.Exists(root) ? Directory.EnumerateDirectories(root).Order(StringComparer.Ordinal).Select(d => new Container(root, Path.GetFileName(d))) : [];

    /// <summary>
    /// Reserves the container's id by creating its directory. If two processes try at the same time, one of them is
    /// refused.
    /// </summary>
    public void Claim()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_directory)!);
        try
        {
            FileSystem.MakeDirectory(_directory, 0x1C0);
        }
        catch (LinuxException e) when (e.Errno == Errno.EEXIST)
        {
            throw new RefusedException($"container {Id} exists already");
        }
    }

    public void Save(ContainerRecord record) => Write("state.json", record.ToJson());

    /// <summary>Removes the container's directory. It is no error if the directory does not exist.</summary>
    public void Release()
    {
        for (var attempt = 1; Exists; attempt++)
        {
            try
            {
                Directory.Delete(_directory, recursive: true);
            }
            catch (IOException) when (attempt < ReleaseAttempts)
            {
                // The keeper may have written exit.json into the directory during the deletion. The directory was then
                // not empty, so delete it again.
            }
        }
    }

    public ContainerRecord RequireRecord() => Record ?? throw new RefusedException($"container {Id} does not exist");

    /// <summary>
    /// Returns the container's process, or throws if it does not run. Docker and containerd recognize the error by its
    /// words, so these must not change.
    /// </summary>
    public SafeFileHandle RequireProcess(ContainerRecord record, string what) =>
        OpenProcess(record) ?? throw new RefusedException($"cannot {what} container {Id}: container not running");

    /// <summary>
    /// Returns the current resource limits: those of the last <c>update</c>, or else those of config.json.
    /// </summary>
    public ResourcesConfig Resources(ContainerRecord record)
    {
        var updated = Path.Combine(_directory, ResourcesFile);
        return File.Exists(updated) ? ResourcesConfig.Parse(File.ReadAllBytes(updated)) : Config.Linux.Resources ?? new ResourcesConfig();
    }

    public void Save(ResourcesConfig resources) => Write(ResourcesFile, resources.ToJson());

    private string ConfigPath => Path.Combine(_directory, "config.json");

    /// <summary>
    /// The copy of config.json that was made when the container started. Later changes in the bundle have no effect on
    /// it.
    /// </summary>
    public RuntimeConfig Config => FileSystem.Exists(ConfigPath) ? ReadConfig(_directory) : ReadConfig(RequireRecord().Bundle);

    public void KeepConfig(string bundle) => FileSystem.WriteAll(ConfigPath, FileSystem.ReadAll(Path.Combine(bundle, "config.json")));

    public static RuntimeConfig ReadConfig(string bundle)
    {
        var path = Path.Combine(bundle, "config.json");
        try
        {
            return RuntimeConfig.Parse(FileSystem.ReadAll(path));
        }
        catch (JsonException e)
        {
            throw new RefusedException($"{path}: {e.Message}");
        }
        catch (IOException e)
        {
            throw new RefusedException($"{path}: {e.Message}");
        }
    }

    public StateReport State()
    {
        var record = RequireRecord();
        using var process = OpenProcess(record);
        var config = File.Exists(ConfigPath) ? ReadConfig(_directory) : new RuntimeConfig();
        return new StateReport
        {
            Id = Id,
            Pid = process is null ? 0 : record.Pid,
            Status = process is not null ? RunningStatus(record) : record.Pid == 0 && Exit is null ? "creating" : "stopped",
            Bundle = record.Bundle,
            Rootfs = Path.GetFullPath(config.Root?.Path ?? "", record.Bundle),
            Created = DateTimeOffset.FromUnixTimeMilliseconds(record.CreatedAtUnixMs).UtcDateTime.ToString("O"),
            Annotations = config.Annotations,
            CreatedAtUnixMs = record.CreatedAtUnixMs,
            Exit = Exit,
        };
    }

    /// <summary>
    /// Returns the container's process, or null if it has ended. A later process with the same pid is not returned.
    /// </summary>
    public static SafeFileHandle? OpenProcess(ContainerRecord record) => record.Pid == 0 ? null : Processes.Find(record.Pid, record.StartTime);

    public static Cgroup CgroupOf(ContainerRecord record) => new(Cgroups, record.CgroupPath);

    public static CgroupFreezer FreezerOf(ContainerRecord record) => new(Cgroups, CgroupOf(record));

    private string RunningStatus(ContainerRecord record) =>
        File.Exists(GoPipePath) ? "created" : FreezerOf(record).IsFrozen ? "paused" : "running";

    private T? Read<T>(string name, Func<ReadOnlySpan<byte>, T?> parse)
        where T : class
    {
        try
        {
            return parse(FileSystem.ReadAll(Path.Combine(_directory, name)));
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.ENOTDIR)
        {
            return null;
        }
    }

    private void Write(string name, byte[] bytes)
    {
        var path = Path.Combine(_directory, name);
        FileSystem.WriteAll(path + ".new", bytes);
        FileSystem.Rename(path + ".new", path);
    }
}
