using System.Globalization;
using Grpc.Core;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Oci;

namespace Orchestrator.Agent.Replicas;

/// <summary>Provides secrets and configs as files for this node's replicas. The files are only on a tmpfs, so they are
/// never written to a disk. They exist from before the container is created until the replica has ended. A restarted
/// agent finds them there.</summary>
/// <param name="directory">The directory at which the tmpfs is mounted on first use.</param>
/// <param name="servers">The servers that have the contents.</param>
/// <param name="nodeId">The id of this node.</param>
/// <param name="hostname">The hostname of this node.</param>
/// <param name="time">Measures the pause between attempts.</param>
internal sealed class SecretFiles(
    string directory, Dispatcher.DispatcherClient servers, string nodeId, string hostname, TimeProvider time)
{
    private const int DefaultMode = 0x124;
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly Node _node = new()
    {
        Id = nodeId,
        Hostname = hostname,
        Description = new() { Os = Platform.Current.Os, Architecture = Platform.Current.Architecture },
    };

    /// <summary>Fetches the contents of the replica's secrets and project files by version. If no server answers, it
    /// waits and passes the reason to <paramref name="report"/>.</summary>
    /// <exception cref="ContainerException">The servers refuse.</exception>
    public async Task<IReadOnlyDictionary<string, SecretContent>> FetchAsync(
        Assignment replica, Action<string> report, CancellationToken cancellationToken) =>
        replica.Spec.Container.Secrets.Count == 0 && !SentMounts.Of(replica.Spec).Any()
            ? new Dictionary<string, SecretContent>() : await FetchAsync(replica.ReplicaId, report, cancellationToken);

    /// <summary>Writes the files.</summary>
    /// <exception cref="ContainerException">A template cannot be filled in.</exception>
    public IReadOnlyList<ContainerMount> Make(
        Assignment replica, IReadOnlyDictionary<string, SecretContent> contents) =>
        replica.Spec.Container.Secrets is { Count: > 0 } mounts
            ? Write(replica.ReplicaId, mounts, new SecretRendering(replica, contents, _node)) : [];

    /// <summary>Writes the secret variables beside the files, which must be made first.</summary>
    /// <returns>The path, or null if the replica has no such variables.</returns>
    /// <exception cref="ContainerException">A variable cannot be filled in.</exception>
    public string? WriteVariables(Assignment replica, IReadOnlyDictionary<string, SecretContent> contents)
    {
        if (replica.Spec.Container.SecretEnvironment.Count == 0)
            return null;
        var path = Path.Combine(CreateDirectory(replica.ReplicaId), "variables");
        FileSystem.WriteAll(path, new SecretRendering(replica, contents, _node).RenderVariables());
        return path;
    }

    /// <summary>Gives an isolated replica its own copy of files in memory, because their owners must change.</summary>
    public BindMount Copy(string replicaId, BindMount shared)
    {
        var copy = Path.Combine(CreateDirectory(replicaId), Guid.NewGuid().ToString("N"));
        FileTree.Copy(shared.Source, copy);
        return shared with { Source = copy, Owners = BindOwners.Changed };
    }

    public void Remove(string replicaId)
    {
        if (Path.Combine(directory, replicaId) is var files && Directory.Exists(files))
            Directory.Delete(files, recursive: true);
    }

    /// <summary>Removes the files of all replicas except <paramref name="held"/>, because an earlier agent may have
    /// ended before it could remove them.</summary>
    public void RemoveOthers(IReadOnlySet<string> held)
    {
        foreach (var left in Directory.Exists(directory) ? Directory.GetDirectories(directory).Select(d => Path.GetFileName(d)!).Where(id => !held.Contains(id)) : [])
            Remove(left);
    }

    private async Task<IReadOnlyDictionary<string, SecretContent>> FetchAsync(string replicaId, Action<string> report, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var answer = await servers.GetSecretsAsync(new GetSecretsRequest { ReplicaId = replicaId }, cancellationToken: cancellationToken);
                return answer.Secrets.ToDictionary(s => s.Version, StringComparer.Ordinal);
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.PermissionDenied)
            {
                throw new ContainerException(e.Status.Detail);
            }
            catch (RpcException e)
            {
                cancellationToken.ThrowIfCancellationRequested();
                report($"waits for its secrets: {e.Status.Detail}");
            }
            await Task.Delay(s_pause, time, cancellationToken);
        }
    }

    private List<ContainerMount> Write(string replicaId, IReadOnlyList<SecretMount> mounts, SecretRendering rendering)
    {
        // An earlier attempt may have left files behind.
        Remove(replicaId);
        var files = CreateDirectory(replicaId);
        var made = new List<ContainerMount>();
        foreach (var mount in mounts)
        {
            var path = Path.Combine(files, made.Count.ToString(CultureInfo.InvariantCulture));
            FileSystem.WriteAll(path, rendering.Of(mount));
            FileSystem.ChangeOwner(path, (uint)mount.Uid, (uint)mount.Gid);
            FileSystem.ChangeMode(path, (uint)(mount.Mode == 0 ? DefaultMode : mount.Mode));
            made.Add(new BindMount(path, mount.Target, ReadOnly: true) { Owners = BindOwners.Changed });
        }
        return made;
    }

    private string CreateDirectory(string replicaId)
    {
        MemoryDirectory.Ensure(directory);
        var files = Path.Combine(directory, replicaId);
        Directory.CreateDirectory(files, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return files;
    }
}
