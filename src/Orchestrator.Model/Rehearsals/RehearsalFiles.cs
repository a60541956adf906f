using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Rehearsals;

/// <summary>Gives a rehearsal the files of its project. It has no path on a node, so they become read-only copies.
/// </summary>
internal sealed class RehearsalFiles(ClusterState state, RehearsalSource source)
{
    private HashSet<SentFiles> Present => field ??=
        [.. (state.Stacks.GetValueOrDefault(source.Stack)?.Spec.Services ?? []).SelectMany(SentMounts.Of)];

    /// <param name="spec">It has the name of the rehearsal.</param>
    public void Adapt(StackSpec spec)
    {
        foreach (var mount in spec.Services.SelectMany(service => service.Container.Mounts))
        {
            if (mount.Files is not { } files || DataPaths.Of(mount) != files.Path || IsData(files))
                continue;
            var isFile = files.Delivery is Delivery.ReadOnlyFile or Delivery.WritableFile;
            files.Delivery = isFile ? Delivery.ReadOnlyFile : Delivery.ReadOnlyDirectory;
            (mount.Source, mount.ReadOnly) = (files.Path = PrivatePaths.AsWritten(files.Path), true);
        }
        PrivateFiles.Move(spec, _ => false);
    }

    /// <summary>Returns why the copy of a directory would lack the edits of a release, or null.</summary>
    public string? FindStaleCopy(ServiceSpec service) => service.Container.Mounts
        .Where(mount => mount.Files is { Delivery: Delivery.WritableDirectory } files && !Present.Contains(files))
        .Select(mount => $"{mount.Source} is a part of the writable directory {mount.Files.Path}, which has edits")
        .FirstOrDefault();

    // The copy of a directory on the node would lack the files that a release brings, such as its migrations.
    private bool IsData(SentFiles files) => files.Delivery switch
    {
        Delivery.WritableDirectory => Present.Contains(files) && source.Has(files.Path),
        Delivery.WritableFile =>
            state.Volumes.GetValueOrDefault(files.Path) is { } file && file.Copies.Any(file.IsSingleFile),
        _ => false,
    };
}
