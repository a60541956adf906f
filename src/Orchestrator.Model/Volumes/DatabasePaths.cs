using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Volumes;

/// <summary>Knows the paths at which the usual images of database servers keep their files.</summary>
internal static class DatabasePaths
{
    private static readonly string[] Directories =
    [
        "/var/lib/postgresql", "/var/lib/pgsql", "/bitnami/postgresql", "/var/lib/mysql", "/bitnami/mysql",
        "/bitnami/mariadb", "/data/db", "/bitnami/mongodb", "/var/opt/mssql",
    ];

    private static readonly string[] DataNames = ["data", "pgdata", "docker", "main", "pg_wal", "journal"];

    /// <param name="target">A path in a container.</param>
    public static bool Contains(string target) =>
        Directories.Any(top => DataPaths.IsWithin(DataPaths.Normalize(target), top));

    /// <summary>Returns whether a mount is at a usual path, or is the innermost one around <c>PGDATA</c>.</summary>
    public static bool Contains(ServiceSpec spec, string target) => Contains(target)
        || (spec.Container.Environment.GetValueOrDefault("PGDATA") is ['/', ..] data && !TextTemplate.IsTemplate(data)
            && DataPaths.Normalize(target) == spec.Container.Mounts.Select(mount => mount.Target)
                .Concat(spec.Container.UnnamedVolumes).Select(DataPaths.Normalize)
                .Where(each => DataPaths.IsWithin(DataPaths.Normalize(data), each)).MaxBy(each => each.Length));

    /// <summary>Returns whether a mount has the server's own files, and not an archive or a backup beside them.
    /// </summary>
    public static bool IsDataDirectory(ServiceSpec spec, string target) => Directories.Contains(target)
        || (target.Split('/')[^1] is var name && (DataNames.Contains(name) || name.All(char.IsAsciiDigit)))
        || (spec.Container.Environment.TryGetValue("PGDATA", out var data)
            && DataPaths.IsWithin(DataPaths.Normalize(data), target));

    /// <summary>Such a service gets no advice that would untie its files, or give them a second writer.</summary>
    public static bool AreWrittenBy(ServiceSpec spec) => spec.Container.Mounts.Where(mount => !mount.ReadOnly)
        .Select(mount => mount.Target).Concat(spec.Container.UnnamedVolumes).Any(target => Contains(spec, target));
}
