using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Risks;

/// <summary>Replicas share a volume on purpose, for example for uploads. But two database servers destroy their files,
/// and the usual images show by their paths that they are such servers.</summary>
public static class DatabaseFiles
{
    public const string Remedy =
        "add `x-orc-identity: stable` for a volume each, or x-orc-volume-overlap if the replicas can share their files";

    private static readonly string[] Directories =
    [
        "/var/lib/postgresql", "/var/lib/pgsql", "/bitnami/postgresql", "/var/lib/mysql", "/bitnami/mysql",
        "/bitnami/mariadb", "/data/db", "/bitnami/mongodb", "/var/opt/mssql",
    ];

    /// <summary>Returns the problem if the only replica of a database would get a second one, or null.</summary>
    public static string? FindSecondServer(Service service, ServiceSpec next)
    {
        if (MaxReplicas(service.Spec) > 1 || MaxReplicas(next) < 2 || next.MaxReplicasPerNode == 1
            || next is not { Mode: ServiceMode.Replicated, VolumeOverlap: false })
            return null;
        var shared = MountedData.Of(service.Stack, next, 1).Intersect(MountedData.Of(service.Stack, next, 2))
            .FirstOrDefault(mount => mount.IsWritable && Directories.Any(top => DataPaths.IsWithin(mount.Target, top)));
        return shared is null ? null
            : $"two replicas of service {next.Name} could write to {shared.Describe()}, which destroys a database";
    }

    private static int MaxReplicas(ServiceSpec spec) => Math.Max(spec.Replicas, spec.Autoscale?.Max ?? 0);
}
