using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Names the very images that run in Docker. A tag may have moved on, for example to a version of a database
/// that cannot read the old files.</summary>
internal sealed class StackImages(StackDraft draft)
{
    private const int ShortIdLength = 12;
    private readonly List<PlannedImage> _planned = [];

    public IReadOnlyList<PlannedImage> Planned => [.. _planned.DistinctBy(image => image.Name)];

    /// <summary>Returns the value of the key `image`.</summary>
    public string Add(Workload workload)
    {
        var written = workload.Service is null ? workload.Present[0].Config["Image"].Text
            : workload.Spec["TaskTemplate"]["ContainerSpec"]["Image"].Text;
        if (Find(workload, written) is not var (machine, image))
            return written;
        var id = image["Id"].Text;
        if (!written.Contains('@') && workload.Present.Any(container => container.Json["Image"].Text != id))
            draft.Notes.Add($"service {workload.Name} runs different images; all replicas get that of {machine.Name}");
        var isId = id.Contains(written, StringComparison.Ordinal) && written.Length >= ShortIdLength;
        var name = ImageReference.Parse(isId ? $"{draft.Stack.Name}-{workload.Name}".ToLowerInvariant() : written);
        var pinned = written.Contains('@') ? written
            : FindDigest(machine, image, name) is { } digest ? $"{written}@{digest}" : null;
        if (pinned is not null && CanPull(workload, pinned))
            return pinned;
        // A copy under the registry's tag would hide that tag from all stacks of the cluster.
        var isTagged = pinned is null && image["RepoTags"].Texts.Select(ImageReference.Complete).Contains(
            ImageReference.Complete(written));
        var own = isTagged ? written : $"{name.ShortName}:{string.Concat(id.Split(':')[^1].Take(ShortIdLength))}";
        _planned.Add(new PlannedImage(machine.Name, id, draft.Facts.Nodes[machine.Name].Node, own));
        return own;
    }

    private bool CanPull(Workload workload, string image)
    {
        var obstacle = draft.Facts.FindPullObstacle(image);
        if (obstacle is not null)
            draft.Notes.Add($"service {workload.Name}: the cluster cannot pull its image, so it is copied: {obstacle}");
        return obstacle is null;
    }

    private (DockerMachine Machine, RequestJson Image)? Find(Workload workload, string written)
    {
        if (workload.Present.FirstOrDefault(container => container.Image.Exists) is { } present)
            return (present.Machine, present.Image);
        foreach (var machine in draft.Facts.Survey.Machines)
            foreach (var image in machine.Images)
                if (image["RepoTags"].Texts.Select(ImageReference.Complete).Contains(ImageReference.Complete(written)))
                    return (machine, image);
        return null;
    }

    private string? FindDigest(DockerMachine machine, RequestJson image, ImageReference name) => image["RepoDigests"]
        .Texts.Where(pulled => ImageReference.TryParse(pulled, out var from, out _) && from.ShortName == name.ShortName)
        .Where(pulled => !machine.HasContainerdStore || draft.Facts.IsInRegistry(machine, pulled))
        .Select(pulled => pulled.Split('@')[^1]).FirstOrDefault();
}
