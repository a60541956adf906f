using Orchestrator.Engine.Building;
using Orchestrator.Engine.Images;
using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <summary>Lists what some removals would delete on this machine. It serves one request.</summary>
internal sealed class RemovalDryRun(LocalTable table, MachineUseCases machine, BuildCache cache)
{
    private readonly DryRunResult _result = new DryRunResult();
    private readonly List<string> _containers = [];

    /// <param name="request">The removals.</param>
    /// <param name="cachePrune">The request's prune of the build cache, or null.</param>
    public DryRunResult Run(LocalRemovals request, CachePrune? cachePrune)
    {
        foreach (var container in request.Containers)
            AddContainer(container);
        if (request.PruneContainers is { } containers)
            foreach (var runner in machine.List.FindPruned(containers.Filters))
                AddContainer(runner);
        foreach (var volume in request.Volumes)
            if (machine.Volumes.FindRemoved(volume.Name, volume.Force) is { } found)
                _result.AddRemoval("volume", found.Name);
        if (request.PruneVolumes is { } volumes)
            foreach (var volume in machine.Volumes.FindPruned(volumes.All, volumes.Filters, _containers))
                _result.AddRemoval("volume", volume.Name, "and put its files into the trash");
        AddImages(request.Images);
        var pruned = request.PruneImages is { } images
            ? machine.Images.FindPruned(images.All, images.Filters, _containers) : [];
        pruned.ForEach(image => _result.AddRemoval("image", MachineImages.NameOf(image)));
        if (cachePrune is not null)
            AddCache(cachePrune, pruned);
        return _result;
    }

    // The real command continues with the next container after a failure.
    private void AddContainer(RemoveLocalRequest request)
    {
        try
        {
            var runner = table.Find(request.Name);
            runner.CheckRemoval(request.Force);
            AddContainer(runner);
            if (request.Volumes && !table.OthersUseVolumesOf(runner, _containers))
                foreach (var volume in runner.Record.AnonymousVolumes)
                    _result.AddRemoval("volume", volume);
        }
        catch (LocalRefusal refusal)
        {
            if (!(request.Force && refusal.Kind == LocalRefusalKind.NotFound))
                _result.Problems.Add(refusal.Message);
        }
    }

    private void AddContainer(LocalRunner runner)
    {
        _containers.Add(runner.Name);
        _result.AddRemoval("container", runner.Name, runner.IsRunning ? "after killing it" : "");
    }

    // The real command ends at the first image that fails.
    private void AddImages(IEnumerable<RemoveImageRequest> requests)
    {
        var untagged = new List<string>();
        try
        {
            foreach (var removed in requests.Select(request => machine.Images.FindRemoved(request.Name, untagged)))
            {
                untagged.AddRange(removed.Untagged);
                foreach (var name in removed.Untagged)
                    _result.Add("untag", "image", name);
                if (removed.Digest is { } digest)
                    _result.AddRemoval("image", digest);
            }
        }
        catch (LocalRefusal refusal)
        {
            _result.Problems.Add(refusal.Message);
        }
    }

    private void AddCache(CachePrune prune, List<StoredImage> prunedImages)
    {
        var (results, bytes, mounts) = cache.FindPruned(prune, prunedImages);
        if (results > 0)
            _result.AddRemoval("build cache", "results", $"({results}, with up to {Amount.Bytes(bytes)})");
        if (mounts > 0)
            _result.AddRemoval("build cache", "mounts", $"({mounts})");
    }
}
