using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Volumes that have no name in the compose file. Each slot of the service, such as db.1, keeps its own
/// volume.</summary>
public static class UnnamedVolumes
{
    // Limits the unnamed volumes, because an image may declare any number, and each needs a record for every slot.
    private const int Most = 32, PathLengthMost = 255;

    /// <summary>Returns the paths in the container at which the compose file mounts something.</summary>
    public static IEnumerable<string> Targets(ServiceSpec service) => service.Container.Mounts.Select(m => m.Target).Concat(service.Container.Secrets.Select(s => s.Target));

    /// <summary>Sets the unnamed volumes of a service before its spec is applied. Returns a warning for each volume
    /// that only the image declares, if the number of replicas makes it ephemeral.</summary>
    /// <param name="service">A service of the spec.</param>
    /// <param name="declared">Paths that the image declares as volumes, except those at which the compose file mounts
    /// something.</param>
    public static IReadOnlyList<string> Resolve(ServiceSpec service, IEnumerable<string> declared)
    {
        var ofImage = declared.Where(path => path.Length <= PathLengthMost).Take(Most).ToList();
        var ofFile = service.Container.Mounts.Where(m => m is { Type: MountType.Volume, Source.Length: 0 }).Select(m => m.Target);
        service.Container.UnnamedVolumes.Clear();
        if (service.Job is not null)
            return [];
        service.Container.UnnamedVolumes.AddRange(ofFile.Concat(ofImage).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
        return ofImage.FindAll(path => DataTies.IsEphemeralByNumber(service, path)).ConvertAll(path =>
            $"service {service.Name}: image {service.Container.Image} stores data in {path}, for which the file has no "
            + $"volume, so each replica has other files, and loses them in a move; add \"{NameOf(path)}:{path}\" to "
            + $"the service's `volumes`, and {NameOf(path)}: to `volumes` at the top level");
    }

    // Suggests a name for the volume: the last part of the path, such as "data" for "/var/lib/postgresql/data".
    private static string NameOf(string path) => new([.. path.Split('/')[^1].Where(char.IsAsciiLetterOrDigit).DefaultIfEmpty('d')]);
}
