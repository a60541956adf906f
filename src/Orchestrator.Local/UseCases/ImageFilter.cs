using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Engine;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;

namespace Orchestrator.Local.UseCases;

/// <summary>Chooses images, as the filters of `docker images` and `docker image prune` do.</summary>
/// <param name="find">Returns the image with a name.</param>
internal sealed class ImageFilter(LocalFilters filters, Func<string, StoredImage> find, TimeProvider clock)
{
    public static string[] OfList { get; } = ["before", "dangling", "label", "reference", "since", "until"];

    public static string[] OfPrune { get; } = ["dangling", "label", "until"];

    public bool Matches(StoredImage image) =>
        filters.Any("dangling", value => IsTrue(value) == (image.References.Count == 0))
        && filters.Any("reference", _ => NamesOf(image).Any())
        && filters.Any("before", name => CreatedMs(image) < CreatedMs(find(name)))
        && filters.Any("since", name => CreatedMs(image) > CreatedMs(find(name)))
        && filters.Until(CreatedMs(image), clock)
        && filters.Labels(image.Config.Execution?.Labels ?? []);

    /// <summary>Returns the names of an image that the filters choose.</summary>
    public IEnumerable<string> NamesOf(StoredImage image) =>
        image.References.Where(name => filters.Any("reference", pattern => HasName(pattern, name)));

    public static bool IsTrue(string dangling) => dangling is "true" or "1"
        || (dangling is "false" or "0" ? false
            : throw LocalRefusal.Invalid($"filter \"dangling={dangling}\": expected true or false")
                .Because(RefusalCause.BadFilterValue, $"dangling=[{dangling}]"));

    private static long CreatedMs(StoredImage image) => image.Config.Created?.ToUnixTimeMilliseconds() ?? 0;

    private static bool HasName(string pattern, string name) => ImageReference.TryParse(name, out var image, out _)
        && new[] { name, $"{image.Registry}/{image.Repository}", image.ShortName, $"{image.ShortName}:{image.Tag}" }
            .Any(form => Matches(pattern, form));

    private static bool Matches(string pattern, string name)
    {
        try
        {
            return pattern.Count('/') == name.Count('/')
                && pattern.Split('/').Zip(name.Split('/')).All(part => PathPattern.Matches(part.First, part.Second));
        }
        catch (FormatException e)
        {
            throw LocalRefusal.Invalid($"filter \"reference={pattern}\": {e.Message}");
        }
    }
}
