using System.Security.Cryptography;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <summary>Manages the volumes of this machine, including those of stacks.</summary>
/// <param name="volumes">The store.</param>
/// <param name="events">Receives the changes.</param>
/// <param name="usersOf">Returns the containers that use a volume.</param>
/// <param name="clock">The clock for filters by age.</param>
internal sealed class MachineVolumes(
    VolumeStore volumes, LocalEvents events, Func<string, IEnumerable<string>> usersOf, TimeProvider clock)
{
    private const int RandomNameBytes = 32;

    /// <summary>Creates a volume unless it exists.</summary>
    /// <param name="name">The name. If it is empty, the volume gets a random name, and a prune may remove it.</param>
    /// <param name="labels">Its labels.</param>
    /// <param name="options">The options "type", "device" and "o" of a mount. Without any, the volume is a
    /// directory.</param>
    public LocalVolume Create(
        string name, IReadOnlyDictionary<string, string> labels, IReadOnlyDictionary<string, string> options)
    {
        var isAnonymous = name.Length == 0;
        var chosen = isAnonymous ? Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(RandomNameBytes)) : name;
        if (volumes.Create(chosen, labels, isAnonymous, options.Count > 0 ? VolumeSource.Of(options) : null))
            events.Tell("volume", "create", chosen, labels.Select(l => (l.Key, l.Value)));
        return Show(chosen);
    }

    /// <param name="filters">Filters such as "dangling=true", "name=data" or "label=a".</param>
    public IReadOnlyList<LocalVolume> List(IEnumerable<string> filters)
    {
        var chosen = new LocalFilters(filters, "dangling", "name", "label", "driver");
        return
        [
            .. volumes.Names.Select(Show)
                .Where(v => chosen.Name(v.Name) && chosen.Any("driver", driver => driver == "local"))
                .Where(v => chosen.Any("dangling", d => d is "true" or "1" == (v.UsedBy.Count == 0)))
                .Where(v => chosen.Labels(v.Labels)).OrderBy(v => v.Name, StringComparer.Ordinal),
        ];
    }

    public LocalVolume Inspect(string name) => volumes.Find(name) is not null ? Show(name)
        : throw LocalRefusal.NotFound($"there is no volume \"{name}\" on this machine; `orc volume ls` lists them");

    /// <param name="name">The volume.</param>
    /// <param name="force">If true, a missing volume is no error, and a volume of a replica is removed, too.</param>
    /// <returns>The volume as it was before the removal.</returns>
    public async Task<LocalVolume> RemoveAsync(string name, bool force)
    {
        if (FindRemoved(name, force) is not { } volume)
            return new LocalVolume { Name = name };
        await RemoveAsync(volume, volume.OfCluster ? "the volume was removed on its node" : null);
        return volume;
    }

    /// <summary>Returns the volume that a removal deletes, or null if it ignores a missing one.</summary>
    /// <exception cref="LocalRefusal">The volume cannot be removed.</exception>
    public LocalVolume? FindRemoved(string name, bool force)
    {
        if (force && volumes.Find(name) is null)
            return null;
        var volume = Inspect(name);
        if (volume.UsedBy.Count > 0)
            throw LocalRefusal.Conflict(
                $"volume {name} is in use by {string.Join(", ", volume.UsedBy)}; remove them first");
        if (volume.OfCluster && !force)
            throw LocalRefusal.Conflict(
                $"volume {name} belongs to the cluster, and a replica may need it again: use `orc volume rm` with a "
                + "context of the cluster, or remove it here with --force");
        return volume;
    }

    /// <summary>Removes volumes that no container uses and that do not belong to the cluster. Their files go to the
    /// trash, because the user has not named them.</summary>
    /// <param name="all">If true, volumes that a user has named are removed, too.</param>
    /// <param name="filters">Filters such as "label=a" or "until=24h".</param>
    public async Task<Pruned> PruneAsync(bool all, IEnumerable<string> filters)
    {
        var (names, bytes) = (new List<string>(), 0L);
        foreach (var volume in FindPruned(all, filters, []))
        {
            bytes += await Task.Run(() => FileTree.SizeBytes(volume.Path));
            await RemoveAsync(volume, "the volume was pruned");
            names.Add(volume.Name);
        }
        return new Pruned(names, bytes);
    }

    /// <summary>Returns the volumes that a prune removes once the containers <paramref name="gone"/> are.</summary>
    public IEnumerable<LocalVolume> FindPruned(bool all, IEnumerable<string> filters, IReadOnlyList<string> gone)
    {
        var chosen = new LocalFilters(filters, "label", "until");
        return volumes.Names.Select(Show).Where(v => v.UsedBy.All(gone.Contains) && !v.OfCluster
            && (all || v.Anonymous) && chosen.Labels(v.Labels) && chosen.Until(v.CreatedMs, clock));
    }

    /// <param name="volume">The volume.</param>
    /// <param name="reason">The words for the trash. If it is null, the files are deleted at once.</param>
    private async Task RemoveAsync(LocalVolume volume, string? reason)
    {
        await Task.Run(
            reason is null ? () => volumes.Remove(volume.Name) : () => volumes.SetAside(volume.Name, reason));
        events.Tell("volume", "destroy", volume.Name);
    }

    private LocalVolume Show(string name)
    {
        var info = volumes.Find(name) ?? new VolumeInfo(0, new Dictionary<string, string>());
        return new LocalVolume
        {
            Name = name,
            Path = volumes.PathOf(name),
            CreatedMs = info.CreatedAtUnixMs,
            Anonymous = info.Anonymous,
            OfCluster = info.OfCluster,
            Labels = { new Dictionary<string, string>(info.Labels) },
            Options = { info.Source?.ToOptions() ?? [] },
            UsedBy = { usersOf(name) },
        };
    }
}
