using System.Globalization;
using Orchestrator.Linux;
using Orchestrator.Linux.Confining;

namespace Orchestrator.Engine.Containers;

/// <summary>Keeps the user namespaces of isolated containers. Each is mounted on a file whose name has the container
/// and the first id, so a restarted agent finds it. No stored file has these ids, so each run may get others.</summary>
public sealed class UserNamespaces
{
    private static readonly string[] s_delegations = ["/etc/subuid", "/etc/subgid"];

    private readonly Dictionary<string, UserNamespace> _all = new Dictionary<string, UserNamespace>();
    private readonly Lock _lock = new Lock();
    private readonly string _directory;
    private readonly IReadOnlyDictionary<string, Container> _containers;

    internal UserNamespaces(string directory, IReadOnlyDictionary<string, Container> containers)
    {
        (_directory, _containers) = (directory, containers);
        foreach (var path in Directory.Exists(directory) ? Directory.GetFiles(directory) : [])
        {
            var number = Path.GetExtension(path).TrimStart('.');
            if (NamespaceFiles.IsMounted(path) && uint.TryParse(number, CultureInfo.InvariantCulture, out var first))
                _all[Path.GetFileNameWithoutExtension(path)] = new UserNamespace(path, new IdRange(first));
            else
                NamespaceFiles.Delete(path);
        }
    }

    public UserNamespace? Find(string id)
    {
        lock (_lock)
            return _all.GetValueOrDefault(id);
    }

    /// <summary>Returns the user namespace of a container that does not run yet, or null if it needs none. Its network
    /// namespace must be made inside this one.</summary>
    /// <param name="id">The container.</param>
    /// <param name="level">Its level.</param>
    /// <param name="owners">The containers whose network, pid or IPC namespace it joins.</param>
    /// <exception cref="ContainerException">The container cannot have the level.</exception>
    public UserNamespace? Provide(string id, IsolationLevel level, params IReadOnlyList<string> owners)
    {
        if (owners.Any(owner => _containers.GetValueOrDefault(owner) is { } other && other.Record.Isolation != level))
            throw new ContainerException("containers that share a namespace must have the same isolation");
        if (level == IsolationLevel.None)
            return null;
        lock (_lock)
            return owners.Count > 0 ? Join(id, owners) : Find(id) ?? Add(id, ChooseIds(), null);
    }

    public void Release(string id)
    {
        lock (_lock)
            if (_all.Remove(id, out var users))
                NamespaceFiles.Delete(users.Path);
    }

    /// <summary>Removes the namespaces that an earlier agent has left.</summary>
    public void ReleaseOthers(Func<string, bool> isKnown)
    {
        lock (_lock)
            foreach (var id in _all.Keys.Where(id => !isKnown(id)).ToList())
                Release(id);
    }

    private UserNamespace Join(string id, IReadOnlyList<string> owners)
    {
        var shared = owners.Select(owner => Find(owner) ?? throw new ContainerException($"{owner} has ended")).ToList();
        if (shared.Exists(other => other.Ids != shared[0].Ids))
            throw new ContainerException("an isolated container cannot join two containers that have different ids");
        Release(id);
        return Add(id, shared[0].Ids, shared[0]);
    }

    // A random start makes it rare that a container gets the ids of one that has just ended.
    private IdRange ChooseIds()
    {
        var running = _containers.Values.Where(c => c.State != ContainerState.Ended).Select(c => c.Ids);
        return FreeIds.Choose(
            _all.Values.Select(users => users.Ids).Concat(running).ToHashSet(),
            s_delegations.Where(File.Exists).SelectMany(File.ReadLines), Random.Shared.Next(FreeIds.Count));
    }

    private UserNamespace Add(string id, IdRange ids, UserNamespace? shared)
    {
        var path = Path.Combine(Directory.CreateDirectory(_directory).FullName, $"{id}.{ids.First}");
        try
        {
            if (shared is null)
                NamespaceFiles.CreateUsers(path, ids);
            else
                NamespaceFiles.Keep(shared.Path, path);
            return _all[id] = new UserNamespace(path, ids);
        }
        catch (IOException e)
        {
            NamespaceFiles.Delete(path);
            throw new ContainerException(
                $"no user namespace can be made ({e.Message}); check the sysctl user.max_user_namespaces", e);
        }
    }
}
