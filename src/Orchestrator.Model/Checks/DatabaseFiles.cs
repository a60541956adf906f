using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Replicas share a volume on purpose, for example for uploads. But two database servers destroy their files,
/// and the usual images show by their paths that they are such servers.</summary>
public static class DatabaseFiles
{
    /// <summary>Returns the data on which two services of a stack would run the same server, or null. A tool for
    /// backups may have the server's image, but it starts another program.</summary>
    internal static MountedData? FindShared(string stack, ServiceSpec one, ServiceSpec other) =>
        one.Name != other.Name && AreOneServer(one, other)
            ? FindWritten(one, MountedData.Of(stack, one, 1), MountedData.Of(stack, other, 1))
                .Intersect(MountedData.Of(stack, other, 1)).FirstOrDefault()
            : null;

    /// <summary>Returns the mounts of a server that a second one must not share. If each has a data directory of its
    /// own, they may share other directories, as a primary does with the archive for its standby.</summary>
    internal static IEnumerable<MountedData> FindWritten(
        ServiceSpec spec, List<MountedData> own, List<MountedData> second)
    {
        bool IsData(MountedData mount) => IsDatabase(spec, mount) && DatabasePaths.IsDataDirectory(spec, mount.Target);
        bool HasOwn(List<MountedData> one, List<MountedData> other) =>
            one.Exists(mount => IsData(mount) && !other.Exists(mount.HasFilesOf));
        return HasOwn(own, second) && HasOwn(second, own) ? own.Where(IsData)
            : own.Where(mount => IsDatabase(spec, mount));
    }

    /// <summary>Returns whether a spec would run the server of another stack's service on this data, too.</summary>
    internal static bool IsSecondServer(string stack, ServiceSpec spec, Service other, string data) =>
        AreOneServer(spec, other.Spec)
        && FindWritten(other.Spec, MountedData.Of(other.Stack, other.Spec, 1), MountedData.Of(stack, spec, 1))
            .Any(mount => mount.Volume == data);

    public static bool MayBeServer(ServiceSpec spec) => spec is { VolumeOverlap: false, Job: null }
        && (spec.Mode == ServiceMode.Global || spec.MaxReplicas() > 0)
        && spec.Container.Mounts.Any(mount => DatabasePaths.Contains(spec, mount.Target));

    private static bool AreOneServer(ServiceSpec one, ServiceSpec other) => MayBeServer(one) && MayBeServer(other)
        && ServiceChange.HaveOneProgram(one, other) && ProgramOf(one) == ProgramOf(other);

    private static string? ProgramOf(ServiceSpec spec) =>
        spec.Container.Entrypoint.Concat(spec.Container.Command).FirstOrDefault() is [not '-', ..] word
        && word is not ("postgres" or "mysqld" or "mariadbd" or "mongod") ? word : null;

    internal static bool IsDatabase(ServiceSpec spec, MountedData mount) =>
        mount.IsWritable && DatabasePaths.Contains(spec, mount.Target);
}
