using System.Net;
using System.Text.Json.Nodes;
using Orchestrator.DockerSpecs;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>Reads the volumes and paths of a Docker host. It mounts each of them in a container that never starts, so
/// the machine needs no other program and the user no other right.</summary>
internal sealed class HostFiles(DockerHost host) : IDisposable
{
    /// <summary>Marks the containers that this class makes.</summary>
    public const string Label = "orc.migrate";

    /// <summary>The name that a single file has in its tar.</summary>
    public const string FileName = "data";

    private const string Image = "orc-migrate-reader", Mounted = $"/{FileName}";
    private const int EmptyTarBytes = 1024, Deleted = 2;

    // Go's file modes have a bit for each kind of file.
    private const long DirectoryBit = 1L << 31, SpecialBits = (1 << 27) | (1 << 26) | (1 << 25) | (1 << 24);
    private readonly Dictionary<string, HostPath> _paths = [];
    private readonly Dictionary<string, IReadOnlyList<ChangedPath>?> _changes = [];
    private bool _hasImage;

    public PathQuestions Questions { get; } = new PathQuestions(host);

    public HostPath Examine(string path)
    {
        if (!_paths.TryGetValue(path, out var found))
            _paths[path] = found = Read(path);
        return found;
    }

    /// <summary>Returns the present kind of a path, and the content of a file that is not too large.</summary>
    public HostPath Read(string path)
    {
        if (Create("bind", path, NameOf(path)) is not { } reader)
            return new HostPath(HostPathKind.Missing);
        try
        {
            return ReadInside(reader, Mounted);
        }
        finally
        {
            host.Remove($"/containers/{reader}");
        }
    }

    /// <summary>Returns what a container has at a path.</summary>
    public HostPath ReadInside(string container, string path)
    {
        var archive = $"/containers/{container}/archive?path={Uri.EscapeDataString(path)}";
        var stat = Stat(archive);
        if ((stat["mode"].Number & DirectoryBit) != 0)
            return new HostPath(HostPathKind.Directory);
        if ((stat["mode"].Number & SpecialBits) != 0)
            return new HostPath(HostPathKind.Special);
        return stat["size"].Number > FileLimits.BytesMost ? new HostPath(HostPathKind.File) : ReadFile(archive);
    }

    /// <summary>Returns whether a container has a regular file with some content at a path.</summary>
    public bool HasContent(string container, string path)
    {
        try
        {
            var stat = Stat($"/containers/{container}/archive?path={Uri.EscapeDataString(path)}");
            return (stat["mode"].Number & (DirectoryBit | SpecialBits)) == 0 && stat["size"].Number > 0;
        }
        catch (RefusedException e) when (e.ExitCode != ExitCode.Unreachable)
        {
            // The program may have renamed the file meanwhile, so its content may still exist.
            return true;
        }
    }

    /// <summary>Returns the paths in which a container differs from its image, or null if Docker cannot tell.</summary>
    public IReadOnlyList<ChangedPath>? ListChanges(string container)
    {
        if (_changes.TryGetValue(container, out var known))
            return known;
        try
        {
            return _changes[container] = host.Get($"/containers/{container}/changes").Items
                .Select(each => new ChangedPath(each["Path"].Text, each["Kind"].Number == Deleted)).ToList();
        }
        catch (RefusedException e) when (e.ExitCode != ExitCode.Unreachable)
        {
            return _changes[container] = null;
        }
    }

    /// <summary>Passes a volume, a directory or a file on as a tar.</summary>
    public async Task CopyAsync(string source, Func<Stream, Task> receive, CancellationToken cancellation)
    {
        var reader = Create(source.StartsWith('/') ? "bind" : "volume", source, NameOf(source))
            ?? throw new RefusedException($"{host.Destination}: {Text.OneLine(source)} is gone");
        try
        {
            var archive = $"/containers/{reader}/archive?path={Mounted}";
            var isDirectory = (Stat(archive)["mode"].Number & DirectoryBit) != 0;
            using var tar = host.Open(HttpMethod.Get, isDirectory ? $"{archive}/." : archive);
            await receive(await tar.Content.ReadAsStreamAsync(cancellation));
        }
        catch (HttpIOException)
        {
            throw new RefusedException(
                $"{host.Destination}: the connection has ended during the copy; run the command again",
                ExitCode.Unreachable);
        }
        finally
        {
            host.Remove($"/containers/{reader}");
        }
    }

    /// <summary>Leaves a container that mounts the volume. Swarm deletes an unnamed volume with its task, unless
    /// another container has it.</summary>
    public void Keep(string volume) => Create("volume", volume, $"orc-migrate-keeps-{volume}");

    public void Dispose()
    {
        if (_hasImage)
            host.Remove($"/images/{Image}");
    }

    private RequestJson Stat(string archive)
    {
        using var head = host.Open(HttpMethod.Head, archive);
        return head.Headers.TryGetValues("X-Docker-Container-Path-Stat", out var values)
            ? RequestJson.Parse(Convert.FromBase64String(values.First()))
            : throw new RefusedException($"{host.Destination}: Docker does not say what kind of file it has");
    }

    private static string NameOf(string source) => $"orc-migrate-reads-{DockerHost.Hash(source)}";

    /// <summary>Returns null if the source is missing. A container from an interrupted command is used again.</summary>
    private string? Create(string type, string source, string name)
    {
        // Docker would create a missing volume, and the copy would be empty.
        if (type == "volume" && host.Find($"/volumes/{Uri.EscapeDataString(source)}") is null)
            return null;
        AddImage();
        var mount = new JsonObject { ["Type"] = type, ["Source"] = source, ["Target"] = Mounted, ["ReadOnly"] = true };
        var (status, answer) = host.Try(HttpMethod.Post, $"/containers/create?name={name}", new JsonObject
        {
            ["Image"] = Image, ["Cmd"] = Json.List("none"), ["Labels"] = Json.One(Label, "true"),
            ["HostConfig"] = new JsonObject { ["NetworkMode"] = "none", ["Mounts"] = new JsonArray(mount) },
        });
        if (status is HttpStatusCode.Created or HttpStatusCode.Conflict)
            return name;
        // Docker has no code of its own for a missing path.
        return answer["message"].Text.Contains("source path does not exist", StringComparison.Ordinal) ? null
            : throw host.Refusal(status, answer);
    }

    // An empty image brings no volumes, labels or files into the container.
    private void AddImage()
    {
        if (!_hasImage && host.Find($"/images/{Image}/json") is null)
        {
            var path = $"/images/create?fromSrc=-&repo={Image}";
            using var import = host.Open(HttpMethod.Post, path, new byte[EmptyTarBytes]);
            import.Content.CopyToAsync(Stream.Null).GetAwaiter().GetResult();
        }
        _hasImage = true;
    }

    private HostPath ReadFile(string archive)
    {
        using var answer = host.Open(HttpMethod.Get, archive);
        using var stream = answer.Content.ReadAsStreamAsync().GetAwaiter().GetResult();
        var tar = new TarReader(stream);
        if (tar.Next() is not { Size: <= FileLimits.BytesMost } entry)
            return new HostPath(HostPathKind.File);
        using var content = new MemoryStream();
        while (tar.DataLeft > 0)
            content.Write(tar.ReadData());
        tar.DrainStream();
        return new HostPath(HostPathKind.File)
        {
            Content = content.ToArray(), Mode = entry.Mode, Uid = entry.Uid, Gid = entry.Gid,
        };
    }
}
