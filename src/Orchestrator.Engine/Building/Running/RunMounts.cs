using System.Globalization;
using System.Text;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Running;

/// <summary>Makes the mounts of a RUN step, and removes them after it.</summary>
/// <param name="caches">The cache directories.</param>
/// <param name="memory">A directory whose files are only in memory, for secrets. It does not exist yet.</param>
/// <param name="binds">The mounts of other files.</param>
internal sealed class RunMounts(CacheDirectories caches, string memory, BindSources binds) : IAsyncDisposable
{
    private const uint SecretMode = 0x100, SocketMode = 0x180, FileMode = 0x1ED;

    private readonly List<IDisposable> _leases = [];
    private readonly List<SshSocket> _sockets = [];
    private int _files;

    public List<ContainerMount> Mounts { get; } = [];

    /// <summary>Environment variables for the step. They contain secrets that the step wants as variables, and the path
    /// of the SSH agent's socket.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    public async Task MakeAsync(RunRequest request, CancellationToken cancellation)
    {
        await caches.LockAsync(request.Step.Mounts, _leases, cancellation);
        foreach (var (mount, source) in request.Step.Mounts.Zip(request.Sources))
            await MakeAsync(mount, source, request, cancellation);
        foreach (var file in request.Step.Files)
            AddOwn(Write(file.Content, 0, 0, FileMode), file.Name, isReadOnly: true);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var socket in _sockets)
            await socket.DisposeAsync();
        _leases.ForEach(l => l.Dispose());
        binds.Dispose();
        if (Directory.Exists(memory))
            Directory.Delete(memory, recursive: true);
    }

    private async Task MakeAsync(RunMount mount, MountFiles? source, RunRequest request, CancellationToken cancellation)
    {
        switch (mount.Kind)
        {
            case RunMountKind.Bind:
                var layers = await source!.GetLayersAsync(cancellation);
                Mounts.Add(binds.Add(layers, source.Path, mount.Target!, mount.IsReadOnly));
                break;
            case RunMountKind.Cache:
                await AddCacheAsync(mount, source, cancellation);
                break;
            case RunMountKind.Tmpfs:
                Mounts.Add(new TemporaryMount(mount.Target!, mount.SizeMax, (int)(mount.Mode ?? 0)));
                break;
            case RunMountKind.Secret:
                AddSecret(mount, request);
                break;
            default:
                AddSsh(mount, request);
                break;
        }
    }

    private async Task AddCacheAsync(RunMount mount, MountFiles? source, CancellationToken cancellation)
    {
        var layers = source is null ? null : await source.GetLayersAsync(cancellation);
        var lease = caches.Take(
            mount, layers is null ? null : files => Volumes.FileTree.CopyDirectory(new(layers), source!.Path, files));
        _leases.Add(lease);
        Mounts.Add(new BindMount(lease.Files, mount.Target!, mount.IsReadOnly));
    }

    private void AddSecret(RunMount mount, RunRequest request)
    {
        if (!request.Secrets.TryGetValue(mount.Id, out var content))
        {
            if (mount.IsRequired)
                throw new BuildException($"secret {mount.Id} is missing; pass it with --secret id={mount.Id},src=FILE");
            return;
        }
        if (mount.Variable is { } variable)
            Variables[variable] = Encoding.UTF8.GetString(content.Span);
        if (mount.Target is { } target)
            AddOwn(Write(content.Span, mount.Uid, mount.Gid, mount.Mode ?? SecretMode), target, isReadOnly: true);
    }

    private void AddSsh(RunMount mount, RunRequest request)
    {
        if (!request.SshIds.Contains(mount.Id))
        {
            if (mount.IsRequired)
                throw new BuildException($"the SSH agent \"{mount.Id}\" is missing; pass it with --ssh {mount.Id}");
            return;
        }
        var path = NewPath();
        var target = mount.Target ?? $"/run/buildkit/ssh_agent.{_sockets.Count}";
        _sockets.Add(new SshSocket(
            path, mount.Uid, mount.Gid, mount.Mode ?? SocketMode, c => request.ConnectSsh(mount.Id, c)));
        AddOwn(path, target, isReadOnly: false);
        Variables.TryAdd("SSH_AUTH_SOCK", target);
    }

    private void AddOwn(string path, string target, bool isReadOnly) =>
        Mounts.Add(new BindMount(path, target, isReadOnly) { Owners = BindOwners.Changed });

    private string Write(ReadOnlySpan<byte> content, uint uid, uint gid, uint mode)
    {
        var path = NewPath();
        const OpenFlags flags = OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.Exclusive;
        using (var file = FileSystem.Open(path, flags, SecretMode))
            ByteDirectory.Write(file, content, 0);
        FileSystem.ChangeOwner(path, uid, gid);
        FileSystem.ChangeMode(path, mode);
        return path;
    }

    private string NewPath()
    {
        Directory.CreateDirectory(memory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return Path.Combine(memory, (_files++).ToString(CultureInfo.InvariantCulture));
    }
}
