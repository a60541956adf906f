using Orchestrator.Model.Doctor;
using Orchestrator.Model.Images;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Planning;

/// <summary>Finds the images that only the cluster has, and whose last copy a loss would take.</summary>
internal sealed class LostImages(ClusterState state, ForecastFacts facts, Departure departure)
{
    public const string Subject = "image";

    public const string Remedy = "let a second worker keep a copy; check the disks of the others, and the setting "
        + "registry-copies";

    /// <summary>Returns whether the node could get the image from nowhere afterwards.</summary>
    public bool IsLacking(ContainerSpec container, Node node) => departure.LostIds.Count > 0
        && ImageChecks.RecordsOf(state, container).SelectMany(WithParts)
            .Any(record => Platform.Fits(record.Platform, node.Description) && IsLost(record))
        && !IsCached(container.ImageDigest, SpecPlatforms.Of(node) ?? "");

    /// <summary>Names the lost images of all versions, because a rollback needs the earlier ones.</summary>
    public IEnumerable<Finding> FindConcerns() =>
        from use in departure.LostIds.Any(HasRecords) ? ImageChecks.Uses(state) : []
        where IsLost(use.Manifest) && !IsCached(use.Manifest.Digest, "")
        group use.Image by use.Service into images
        select new Finding
        {
            Subject = Subject, Stack = ServiceIds.StackOf(images.Key), About = images.Key, Remedy = Remedy,
            Problem = $"no other node has a copy of image {images.First()}, which a version of {images.Key} needs",
        };

    private bool HasRecords(string nodeId) => state.Registry.On(nodeId).Repositories.Count > 0;

    private IEnumerable<RegistryManifest> WithParts(RegistryManifest whole) => whole.References
        .Select(part => state.Registry.Find(whole.Repository, part.Digest)).OfType<RegistryManifest>().Append(whole);

    private bool IsLost(RegistryManifest record) => record.NodeIds.Any(departure.LostIds.Contains)
        && !record.NodeIds.Any(id => departure.Spares(state.Nodes.GetValueOrDefault(id)));

    // Nodes also share the images that they have only pulled.
    private bool IsCached(string digest, string platform) => ImageNames.FindCopy(
        facts.Images.Where(node => !departure.LostIds.Contains(node.Key)), digest, "", platform) is not null;
}
