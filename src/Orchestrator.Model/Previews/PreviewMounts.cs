using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Previews;

/// <summary>Gives a preview plain volumes of its own in place of all volumes and writable paths. Each has a record in
/// the state, so the removal finds it.</summary>
public static class PreviewMounts
{
    private const int PathNameMost = 50;
    private const string PathPrefix = "path-";

    /// <summary>Returns the offer without its writable paths, which are volumes in a preview.</summary>
    public static ProjectOffer? Reduce(ProjectOffer? offer) => offer is null ? null
        : new ProjectOffer { Paths = { offer.Paths.Where(path => PrivateFiles.IsReadOnly(path.Delivery)) } };

    /// <summary>Returns a copy for the checks that come before the files of the project have their places.</summary>
    public static StackSpec WithoutOffered(StackSpec spec, ProjectOffer? offer)
    {
        var (copy, paths) = (spec.Clone(), (offer?.Paths ?? []).Select(path => path.Path).ToHashSet());
        foreach (var service in copy.Services)
            PreviewSpec.RemoveAll(
                service.Container.Mounts, mount => mount.ReadOnly && paths.Contains(DataPaths.Of(mount) ?? ""));
        return copy;
    }

    internal static void Separate(StackSpec spec, StackSpec? present, List<string> notes)
    {
        var mounts = spec.Services.SelectMany(service => service.Container.Mounts).ToList();
        foreach (var mount in mounts.Where(mount => mount.Type == MountType.Volume))
            Separate(spec, mount);
        foreach (var volume in spec.Volumes)
        {
            if (volume.ExternalName.Length + volume.DriverOptions.Count > 0)
                notes.Add($"volume {volume.Name}: the preview has a plain volume of its own in its place");
            (volume.ExternalName, volume.Id, volume.Ephemeral, volume.Standby) = ("", "", false, null);
            volume.Shared = false;
            volume.DriverOptions.Clear();
        }
        var byPath = mounts.Where(mount => mount.Type == MountType.Bind).GroupBy(m => DataPaths.Normalize(m.Source));
        var writable = byPath.Where(path => DataPaths.MayHoldData(path.Key) && path.Any(m => !m.ReadOnly)).ToList();
        notes.AddRange(
            from inner in byPath
            from outer in writable.Where(path => inner.Key.StartsWith($"{path.Key}/", StringComparison.Ordinal)).Take(1)
            select $"{inner.Key}: in the preview, it shares no files with {outer.Key}; use one volume with `subpath`");
        foreach (var path in writable)
            notes.Add($"{path.Key}: the preview has the volume {Replace(spec, present, path)} in place of this path");
    }

    private static void Separate(StackSpec spec, MountSpec mount)
    {
        if (mount.External && spec.Volumes.FirstOrDefault(known => known.ExternalName == mount.Source) is { } volume)
            mount.Source = volume.Name;
        (mount.External, mount.VolumeId, mount.Ephemeral, mount.Standby) = (false, "", false, null);
        mount.SharedVolume = false;
        mount.DriverOptions.Clear();
        mount.KeptVolumes.Clear();
    }

    private static string Replace(StackSpec spec, StackSpec? present, IGrouping<string, MountSpec> mounts)
    {
        var name = FindPresentName(spec, present, mounts) ?? NameFor(spec, mounts.Key, mounts);
        if (spec.Volumes.All(volume => volume.Name != name))
            spec.Volumes.Add(new VolumeSpec { Name = name });
        foreach (var mount in mounts)
        {
            (mount.Type, mount.Source, mount.Subpath, mount.Propagation) = (MountType.Volume, name, "", "");
            (mount.CreateHostPath, mount.Shared, mount.Files) = (false, false, null);
            Separate(spec, mount);
        }
        return name;
    }

    // A commit may add or rename a service that mounts the path, and the preview must keep its files then.
    private static string? FindPresentName(StackSpec spec, StackSpec? present, IEnumerable<MountSpec> mounts) =>
        (from service in spec.Services
         from mount in service.Container.Mounts.Where(own => mounts.Any(each => ReferenceEquals(each, own)))
         from old in present?.Services.Where(old => old.Name == service.Name || Lacks(spec, old)) ?? []
         where old.Name == service.Name || Lacks(present!, service)
         from known in old.Container.Mounts
         where known.Target == mount.Target && known.Source.StartsWith(PathPrefix, StringComparison.Ordinal)
         where spec.Volumes.All(taken => taken.Name != known.Source)
         orderby old.Name != service.Name
         select known.Source).FirstOrDefault();

    private static bool Lacks(StackSpec stack, ServiceSpec service) =>
        stack.Services.All(other => other.Name != service.Name);

    // The path depends on the directory from which the project is applied, so the name comes from a mount of it.
    private static string NameFor(StackSpec spec, string path, IEnumerable<MountSpec> mounts)
    {
        var places = from service in spec.Services
                     from mount in service.Container.Mounts
                     where !mount.ReadOnly && mounts.Any(each => ReferenceEquals(each, mount))
                     select $"{service.Name}:{mount.Target}";
        var name = PathPrefix + PreviewNames.Hashed(places.Min(StringComparer.Ordinal) ?? path, PathNameMost);
        // Another path has kept this name if a commit splits one directory into two.
        return spec.Volumes.Any(taken => taken.Name == name) ? $"{name}-2" : name;
    }
}
